package upstream

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// Logins returns a function that looks up the credentials that docker login, podman login and similar tools saved for
// a registry (host[:port]) and repository.
func Logins() func(host, repo string) ([]login.Secret, error) { return new(login.Reader).Lookup }

// tokenError converts a token server's error to the equivalent registry error. Only a refusal means
// api.ErrRegistryDenied. Other failures, including 404, mean that the server is unavailable.
func (s *hostClient) tokenError(err error) error {
	var te *login.TokenError
	if !errors.As(err, &te) {
		return err
	}
	if r := errorFromAnswer(te.Answer, te.Response.Status); !errors.Is(r, api.ErrRegistryNotFound) {
		return fmt.Errorf("asking its token server: %w", r)
	}
	return &response.Error{Status: te.Response.StatusCode, Err: fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, err)}
}
