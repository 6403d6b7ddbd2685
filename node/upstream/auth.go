package upstream

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/internal/cache/response"
)

// Logins returns a function that looks up the credentials that docker login, podman login and similar tools saved for
// a registry (host[:port]) and repository.
func Logins() func(host, repo string) ([]login.Secret, error) { return new(login.Reader).Lookup }

// DockerCredentials returns the user and password that docker login saved for a registry, in config.json or a
// credential helper. For an identity token, the user is "<token>".
func DockerCredentials(host string) (user, password string) {
	if host == "" {
		return "", "" // do not default to Docker Hub
	}
	left, _ := Logins()(host, "")
	switch {
	case len(left) == 0:
		return "", ""
	case left[0].Identity != "":
		return "<token>", left[0].Identity
	}
	return left[0].User, left[0].Password
}

// tokenError converts a token server's error to the equivalent registry error. Only a refusal means ErrDenied.
// Other failures, including 404, mean that the server is unavailable.
func (s *hostClient) tokenError(err error) error {
	var te *login.TokenError
	if !errors.As(err, &te) {
		return err
	}
	if r := errorFromAnswer(te.Answer, te.Response.Status); !errors.Is(r, ErrNotFound) {
		return fmt.Errorf("asking its token server: %w", r)
	}
	return &response.Error{Status: te.Response.StatusCode, Err: fmt.Errorf("%w: %w", ErrUnreachable, err)}
}
