package signing

import (
	"context"
	"maps"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// PlanRelease returns r for [Signer.AppendAll], which skips it if the tag's latest release is identical and not revoked.
func (signer *Signer) PlanRelease(ctx context.Context, r ledger.Release) *Pending {
	return &Pending{Statement: &r, FindExisting: func() (uint64, bool, error) { return signer.findRelease(ctx, r) }}
}

// ProposeRelease returns r as a proposal for the author's other key holders to sign.
func (signer *Signer) ProposeRelease(ctx context.Context, r ledger.Release) (Appended, error) {
	return signer.AppendStatement(ctx, &r, SignOptions{Propose: true}, func() (uint64, bool, error) {
		return 0, false, nil
	})
}

// findRelease returns the index of the latest release of r's tag, if it is the same as r and not revoked.
func (signer *Signer) findRelease(ctx context.Context, r ledger.Release) (uint64, bool, error) {
	rec, err := signer.deps.Catalog.Resolve(ctx, signer.deps.Me.ID, r.Repo, r.Tag)
	if errdefs.IsNotFound(err) {
		return 0, false, nil
	}
	if err != nil || rec.Revoked != "" || rec.Digest != r.Image.Digest {
		return 0, false, err
	}
	proved, err := signer.deps.Ledger.Prove(ctx, signer.deps.Me.ID, rec.Index)
	if err != nil {
		return 0, false, err
	}
	e, _, err := proved.Verify()
	return rec.Index, err == nil && e.Release != nil && SameRelease(*e.Release, r), nil
}

// SameRelease reports whether a and b have the same image, metadata and torrents.
func SameRelease(a, b ledger.Release) bool {
	return a.Image == b.Image && a.Title == b.Title && a.Description == b.Description && maps.Equal(a.Labels, b.Labels) &&
		a.Torrents.Digest == b.Torrents.Digest // releases by older versions may name torrents that no node seeds
}
