package authorlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// ProveRelease returns a proof that can be verified offline. For a tag it proves that the release is the latest. For a
// magnet link or digest it proves that the release is in the log, and whether it is revoked. It returns ErrRevoked
// rather than a proof that would pass for a revoked release.
func (r *Reader) ProveRelease(ctx context.Context, text string) (api.LedgerProof, error) {
	return r.prove(ctx, text, r.proveStatus)
}

// ProveInclusion is like ProveRelease, but for a magnet link or digest it proves only that the release is in the log.
// A revoked release was still its author's, which an auditor may need to prove.
func (r *Reader) ProveInclusion(ctx context.Context, text string) (api.LedgerProof, error) {
	return r.prove(ctx, text, func(ctx context.Context, records []index.Record) (api.LedgerProof, error) {
		e, p, err := r.proveLogged(ctx, records[0])
		if err != nil {
			return api.LedgerProof{}, err
		}
		return r.proofOf(e, api.ProofEntry, p.Encode()), nil
	})
}

// prove proves that a tag's release is the latest. For other targets it calls proveOneOf with the releases that text
// may mean, best first. There is at least one.
func (r *Reader) prove(
	ctx context.Context, text string, proveOneOf func(context.Context, []index.Record) (api.LedgerProof, error),
) (api.LedgerProof, error) {
	t, err := r.deps.Catalog.MovedTarget(text)
	if err != nil {
		return api.LedgerProof{}, err
	}
	if t.Magnet == nil && t.Ref.Digest == "" {
		p, err := r.proveLatest(ctx, t)
		isMissing := errors.Is(err, api.ErrNotFound)
		// A release by a previous owner of the repository is in that owner's log, but is not provably the latest.
		mayBeEarlierOwners := len(t.Moved) > 0 && (isMissing || errors.Is(err, ledger.ErrTransferred))
		switch {
		case mayBeEarlierOwners:
		case isMissing:
			return api.LedgerProof{}, r.deps.Catalog.NotFoundError(t)
		default:
			return p, err
		}
	}
	records, err := r.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return api.LedgerProof{}, err
	}
	if len(records) == 0 {
		return api.LedgerProof{}, r.deps.Catalog.NotFoundError(t)
	}
	return proveOneOf(ctx, records)
}

func (r *Reader) proveLatest(ctx context.Context, t Target) (api.LedgerProof, error) {
	if _, err := r.deps.Ledger.Fault(t.Author); err == nil {
		return api.LedgerProof{}, fmt.Errorf("%w, so no release is provably the latest; name its digest", ledger.ErrFrozen)
	}
	p, err := r.deps.Ledger.ProveLatest(ctx, t.Author, t.Ref.Repo, t.Ref.Tag)
	if err != nil {
		return api.LedgerProof{}, api.WrapNotFound(err)
	}
	e, _, err := p.Verify()
	if err != nil {
		return api.LedgerProof{}, err
	}
	// The proof shows only the author's state, which lacks the founder's withdrawals and the newest notices.
	revoked, err := r.deps.Ledger.Stands(e)
	if err != nil {
		return api.LedgerProof{}, err
	}
	if revoked != "" {
		return api.LedgerProof{}, fmt.Errorf("%w: %s", ledger.ErrRevoked, revoked)
	}
	return r.proofOf(e, api.ProofLatest, p.Encode()), nil
}

// proveStatus proves the first release in records, and whether it is revoked.
//
// A revoked tag also ends the image's releases under former tags, but a proof shows that only for the revoked tag's own
// release. So if the first has no proof, another revoked release by the same author takes its place.
func (r *Reader) proveStatus(ctx context.Context, records []index.Record) (api.LedgerProof, error) {
	p, err := r.proveStatusOf(ctx, records[0])
	if !errors.Is(err, ledger.ErrRevoked) {
		return p, err
	}
	for _, other := range records[1:] {
		if other.Author != records[0].Author || other.Revoked == "" {
			continue
		}
		if p, err := r.proveStatusOf(ctx, other); !errors.Is(err, ledger.ErrRevoked) {
			return p, err
		}
	}
	return api.LedgerProof{}, err
}

// proveStatusOf proves that a release is in its log, and whether it is revoked. It returns ErrRevoked if the release is
// revoked in a way that its author's state does not show, as by a founder's withdrawal.
func (r *Reader) proveStatusOf(ctx context.Context, rec index.Record) (api.LedgerProof, error) {
	e, logged, err := r.proveLogged(ctx, rec)
	if err != nil {
		return api.LedgerProof{}, err
	}
	revoked, err := r.deps.Ledger.Stands(e)
	if err != nil {
		return api.LedgerProof{}, err
	}
	proof, showsRevocation, err := r.proveSigned(ctx, e)
	if errors.Is(err, ledger.ErrFrozen) { // its state proves nothing, but the entries before the fault stay valid
		proof, err = r.proofOf(e, api.ProofEntry, logged.Encode()), nil
	}
	if err == nil && revoked != "" && !showsRevocation {
		return api.LedgerProof{}, fmt.Errorf("%w: %s. A proof cannot show that; the format tlog proves only that "+
			"the release is in the log", ledger.ErrRevoked, revoked)
	}
	return proof, err
}

// proveSigned returns a proof of signatures that has only the release e.
func (r *Reader) proveSigned(ctx context.Context, e *ledger.Entry) (_ api.LedgerProof, showsRevocation bool, _ error) {
	image, err := ledger.SignatureOf(e)
	if err != nil {
		return api.LedgerProof{}, false, err
	}
	log, err := r.deps.Ledger.ProveSigned(ctx, e.Author, image.Digest, e.Index)
	if err != nil {
		return api.LedgerProof{}, false, err
	}
	signed, _ := ledger.NewSigned(image.Repository, image.Digest, log) // Verify fails if the log did not fit
	all, err := signed.Verify()
	if err != nil {
		return api.LedgerProof{}, false, err
	}
	return r.proofOf(e, api.ProofSignatures, signed.Encode()), all[0].Revoked != "", nil
}

// proveLogged returns a release's entry and the proof of its inclusion. It returns ErrRevoked for an entry that never
// counted, because a recovery voided it or it lies beyond its author's fault.
func (r *Reader) proveLogged(ctx context.Context, rec index.Record) (*ledger.Entry, *ledger.Proved, error) {
	p, err := r.deps.Ledger.Prove(ctx, rec.Author, rec.Index)
	if err != nil {
		return nil, nil, api.WrapNotFound(err)
	}
	e, _, err := p.Verify()
	if err != nil {
		return nil, nil, err
	}
	if why := cmp.Or(p.VoidReason(), r.deps.Ledger.FaultReason(e)); why != "" {
		return nil, nil, fmt.Errorf("%w: %s", ledger.ErrRevoked, why)
	}
	return e, p, nil
}

func (r *Reader) proofOf(e *ledger.Entry, kind string, proof []byte) api.LedgerProof {
	return api.LedgerProof{
		Ref: r.deps.Catalog.RefOf(e.Author, e.Release.Repo, e.Release.Tag), Author: string(e.Author), Entry: e.Index,
		Kind: kind, Proof: string(proof), Behind: r.deps.Catalog.Outdated(e.Author),
	}
}
