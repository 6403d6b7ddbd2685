package signing

import (
	"context"
	"fmt"
	"math"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// withdrawalFor builds the statement with which a private network's founder revokes the release that req names. It
// returns nil unless that release is by a former member.
func (signer *Signer) withdrawalFor(ctx context.Context, req api.RevokeRequest) (*ledger.Withdrawal, error) {
	catalog := signer.deps.Catalog
	if req.Key != "" || !catalog.IsPrivate() {
		return nil, nil
	}
	w := &ledger.Withdrawal{Reason: req.Reason, LastValid: req.LastValid}
	if d, ok := image.MeantDigest(req.Target); ok {
		w.Digest = d
		return signer.withdrawalByDigest(ctx, w)
	}
	t, err := catalog.ParseTarget(req.Target)
	if err != nil || t.Magnet != nil || !catalog.Members().MayWithdraw(t.Author) {
		return nil, nil //nolint:nilerr // revokeOwn accepts more names, and reports the others
	}
	if w.Author, w.Digest = t.Author, t.Ref.Digest; w.Digest == "" {
		w.Repo, w.Tag = t.Ref.Repo, t.Ref.Tag
	}
	return w, nil
}

// withdrawalByDigest sets w.Author to the former network member who released w.Digest, and returns w. It returns nil
// if no former member did. It also returns nil if this node's author has signed entries about the digest, because
// revoking the digest then applies to those entries.
func (signer *Signer) withdrawalByDigest(ctx context.Context, w *ledger.Withdrawal) (*ledger.Withdrawal, error) {
	if _, err := signer.lastReleased(ctx, &ledger.Revoke{Digest: w.Digest}); !api.IsNotFound(err) {
		return nil, err
	}
	releases, err := signer.deps.Store.ReleasesOfDigest(w.Digest)
	if err != nil {
		return nil, err
	}
	for _, at := range releases {
		if signer.deps.Catalog.Members().MayWithdraw(at.Author) {
			w.Author = at.Author
		}
	}
	if w.Author == "" {
		return nil, nil
	}
	for _, at := range releases {
		if at.Author != w.Author {
			return nil, fmt.Errorf("%w: several authors released it; use NAME/REPO@DIGEST", api.ErrBadRequest)
		}
	}
	return w, nil
}

// withdraw appends w, the network founder's revocation of a former member's releases, to this node's log. It covers
// only the matching releases that this node knows now, and returns ErrNotFound if there are none.
func (signer *Signer) withdraw(ctx context.Context, w ledger.Withdrawal, way api.Way) (api.Revoked, error) {
	unbounded := w
	unbounded.Through = math.MaxUint64
	err := signer.deps.Ledger.EntriesOf(ctx, w.Author, 0, func(e *ledger.Entry) error {
		if unbounded.Covers(e) {
			w.Through = e.Index
		}
		return nil
	})
	if err != nil {
		return api.Revoked{}, err
	}
	if w.Through == 0 {
		name := signer.deps.Catalog.NameOf(w.Author)
		return api.Revoked{}, fmt.Errorf("%w: %s has no release of %s to revoke", api.ErrNotFound, name, w)
	}
	st, err := w.Attest(signer.deps.Me.ID)
	if err != nil {
		return api.Revoked{}, WrapBadEntry(err)
	}
	said, err := signer.AppendStatement(ctx, st, way, func() (uint64, bool, error) {
		entry, ok := signer.deps.Catalog.Members().FindWithdrawal(w)
		return entry, ok, nil
	})
	return api.Revoked{
		What:     w.String(),
		Author:   said.Author,
		Entry:    said.Entry,
		Existed:  said.Existed,
		Proposal: said.Proposal,
	}, err
}
