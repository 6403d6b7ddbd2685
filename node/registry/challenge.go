package registry

import (
	"context"
	"net/http"

	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/node/upstream"
)

// A challenger relays the login challenges of upstream registries. It is implemented by access.Checker.
type challenger interface {
	Challenge(ctx context.Context, err error) string
}

// acceptClientLogin lets a request for an upstream image use the client's own credentials.
//
// That needs TLS, or any program that took the node's port could ask for them. It also needs ?ns=, which shows that
// the credentials are for that registry. A client that names the node in the image would send its login for the node.
func (r *Registry) acceptClientLogin(x *requestState) {
	if r.Challenger == nil || x.req.TLS == nil || x.ns == "" {
		return
	}
	if ref, err := upstream.ParseRef(x.repo.name); err == nil {
		client := login.NewClient(ref.Repository(), x.req.Header.Get("Authorization"))
		x.req = x.req.WithContext(login.WithClient(x.req.Context(), client))
	}
}

// challengeOrFallback returns the response to a request that failed with err, whose OCI form is e. That is the
// upstream registry's challenge if a login could help.
func (r *Registry) challengeOrFallback(x *requestState, e *Error, err error) *Error {
	if r.Challenger != nil && !e.verdict {
		if challenge := r.Challenger.Challenge(x.req.Context(), err); challenge != "" {
			x.w.Header().Set("WWW-Authenticate", challenge)
			return newError(http.StatusUnauthorized, "UNAUTHORIZED", e.Message)
		}
	}
	return x.fallbackError(e)
}
