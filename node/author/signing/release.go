package signing

import (
	"context"
	"maps"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// ProposeRelease returns r as a proposal for the author's other key holders to sign.
func (signer *Signer) ProposeRelease(ctx context.Context, r ledger.Release) (api.Said, error) {
	return signer.AppendStatement(ctx, &r, api.Way{Propose: true}, func() (uint64, bool, error) {
		return 0, false, nil
	})
}

// SameRelease reports whether a and b have the same image, metadata and torrents.
func SameRelease(a, b ledger.Release) bool {
	return a.Image == b.Image && a.Title == b.Title && a.Description == b.Description && maps.Equal(a.Labels, b.Labels) &&
		a.Torrents.Digest == b.Torrents.Digest // releases by older versions may name torrents that no node seeds
}
