package upstream

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/internal/login"
)

// Logins gives what docker login, podman login and their like left for a repository of
// a registry, host[:port].
func Logins() func(host, repo string) ([]login.Secret, error) { return new(login.Reader).Lookup }

// DockerCredentials gives the user and password that docker login left for a
// registry, in its config.json or a credential helper. The user of an identity token
// is "<token>".
func DockerCredentials(host string) (user, password string) {
	if host == "" {
		return "", "" // not Docker Hub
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

// tokenError tells what a token server says as if the registry said it. Only one that refuses a
// login denies anything: others are out of order.
func (s *hostClient) tokenError(err error) error {
	var te *login.TokenError
	if !errors.As(err, &te) {
		return err
	}
	if r := errorFromResponse(te.Response); r != nil && !errors.Is(r, ErrNotFound) {
		return fmt.Errorf("asking its token server: %w", r)
	}
	return &statusError{te.Response.StatusCode, fmt.Errorf("%w: %w", ErrUnreachable, err)}
}
