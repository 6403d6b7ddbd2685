package signing

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// Unreleased returns the digest that [Signer.Endorse] would sign for name, if that image was only pushed to this
// node. It returns "" for a release, and asks no other registry.
func (signer *Signer) Unreleased(ctx context.Context, name string, pushed LocalRegistry) (digest.Digest, error) {
	img, err := imageFinder{signer, Sources{Registries: noRegistries{}, Local: pushed}}.find(ctx, name)
	if err != nil || img.publisher != "" {
		return "", err
	}
	return img.digest, nil
}

// noRegistries is a stub of [Registries] that finds no image.
type noRegistries struct{}

func (noRegistries) DigestToSign(context.Context, upstream.Ref) (digest.Digest, error) {
	return "", api.ErrNotFound
}

func (noRegistries) NamesOf(digest.Digest) ([]string, error) { return nil, nil }
