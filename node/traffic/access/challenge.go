package access

import (
	"errors"
	"net/http"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// Challenge returns the WWW-Authenticate header that asks the requester to log in, after its request has failed with
// err. It returns "" if logging in would not help. r is nil if the node is offline.
func Challenge(r Registries, who Requester, err error) string {
	denied := upstream.IsAccessDenied(err) || errors.Is(err, login.ErrHelperFailed)
	// Some registries hide private images behind 404, and logins have higher rate limits.
	loginMayHelp := denied || errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrRegistryRateLimited)
	if !loginMayHelp {
		return ""
	}
	client := who.Login
	ref, err := upstream.ParseRef(client.Repository())
	if err != nil || r == nil {
		return ""
	}
	switch challenge := r.Challenge(ref); {
	case !client.IsFor(ref.Repository()):
		return challenge
	case response.Of(err).Status == http.StatusPreconditionFailed: // a policy, whose reason the client should see
	case denied && client.HasToken() && strings.HasPrefix(challenge, "Bearer "):
		// This makes containerd get a new token, once (core/remotes/docker/authorizer.go).
		return challenge + `,error="invalid_token"`
	}
	return "" // containerd would repeat a wrong password five times, which could lock the account
}
