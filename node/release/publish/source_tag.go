package publish

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// A TagResolver looks up tags in other registries, as for a share or an endorsement.
type TagResolver interface {
	HasMirrors(context.Context, upstream.Ref) bool
	DigestToSign(context.Context, upstream.Ref) (digest.Digest, error)
}

// digestToSign returns the digest to sign for a tag that an importer has just read, perhaps through this node's own
// registry. A mirror that lags may have answered the importer. It returns "" if the importer's answer stands. insecure
// says that the importer may use plain HTTP and unverified TLS.
func (p *Publisher) digestToSign(ctx context.Context, source upstream.Ref, insecure bool) (digest.Digest, error) {
	name := p.deps.Catalog.Normalize(source.String())
	ref, err := upstream.ParseRef(name)
	host, _, _ := strings.Cut(name, "/")
	if err != nil || !upstream.IsHost(host) || !p.deps.Registries().HasMirrors(ctx, ref) {
		return "", nil //nolint:nilerr // the names of releases and of pushed images need not parse
	}
	d, err := p.deps.Registries().DigestToSign(ctx, ref)
	_, isPlainHTTP := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case errors.Is(err, api.ErrNotFound):
		return "", nil // a pin has kept a tag that its registry has deleted
	case err != nil && (insecure || isPlainHTTP):
		return "", nil // only the importer can reach this registry
	}
	return d, err
}
