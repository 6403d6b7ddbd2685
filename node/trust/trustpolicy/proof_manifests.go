package trustpolicy

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// AddManifests adds the manifests of the signed image to p, as far as the node has them or gets them quickly. The
// proof is valid without them.
func (vf *Verifier) AddManifests(ctx context.Context, p *api.LedgerProof) {
	signed, err := authorlog.CheckSignatures([]byte(p.Proof), authorlog.Checking{})
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, documentTimeout)
	defer cancel()
	root := digest.Digest(signed.Digest)
	get, err := vf.pulledDocuments(ctx, signed.Repository, root)
	if err == nil {
		_, err = configsOf(ctx, root, func(ctx context.Context, d digest.Digest) ([]byte, error) {
			b, err := get(ctx, d)
			if err == nil {
				authorlog.AddManifest(p, b)
			}
			return b, err
		})
	}
	if err != nil {
		vf.log.Debug("cannot add manifests to a proof", "ref", p.Ref, "err", err)
	}
}
