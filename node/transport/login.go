package transport

import (
	"context"
	"fmt"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"

	"github.com/dockchains/dockchain/node/upstream/login"
)

// loginsOf adapts a keychain to upstream.Config.Logins. It looks up credentials per repository where possible.
func loginsOf(k authn.Keychain) func(host, repo string) ([]login.Secret, error) {
	return func(host, repo string) ([]login.Secret, error) {
		var of authn.Resource
		of, err := name.NewRegistry(login.DockerName(host))
		if err != nil {
			return nil, nil // not a valid registry name
		}
		if in, err := name.NewRepository(login.DockerName(host) + "/" + repo); repo != "" && err == nil {
			of = in
		}
		a, err := authn.Resolve(context.Background(), k, of)
		if err != nil {
			return nil, fmt.Errorf("looking for credentials: %w", err)
		}
		c, err := authn.Authorization(context.Background(), a)
		if err != nil || *c == (authn.AuthConfig{}) {
			return nil, err
		}
		return []login.Secret{{User: c.Username, Password: c.Password, Identity: c.IdentityToken, Bearer: c.RegistryToken}}, nil
	}
}
