package authorlog

import (
	"bytes"
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// maxPriorShares bounds what this author said of a tag before that a new word is compared with.
const maxPriorShares = 64

// Share says in this author's log what a tag of another registry was on a day, and proves it, or
// proposes to say so: then there is no proof. What Existed is in the log already, and the tag was
// nothing else since, or is said to have been this on the same day.
func Share(ctx context.Context, x *Signer, s *ledger.Share, opts SignOptions) (Appended, *ledger.Proved, error) {
	st, err := s.Attest()
	if err != nil {
		return Appended{}, nil, WrapBadEntry(err)
	}
	entry, _, err := x.isRevoked(&ledger.Revoke{Digest: st.Subject}, 0)
	if err == nil && entry > 0 {
		err = fmt.Errorf("%w: you revoked %s in entry %d, and that is permanent", ledger.ErrRevoked, st.Subject, entry)
	}
	if err != nil {
		return Appended{}, nil, err
	}
	out, p, err := x.appendLocked(ctx, st, opts, func() (uint64, bool, error) { return shareOfTag(x, s, st) })
	if err != nil && p == nil {
		return out, nil, err
	}
	if err != nil { // it is signed: what the index lacks is read again at the next start
		x.log.Warn("what was shared is not in the index", "entry", p.Index, "err", err)
	}
	if out.Existed {
		p, err = x.deps.Ledger.Prove(ctx, x.deps.Me.ID, out.Entry)
		return out, p, err
	}
	return out, p, nil
}

// shareOfTag finds where this author says the same of a tag.
func shareOfTag(x *Signer, s *ledger.Share, st *ledger.Attest) (entry uint64, is bool, err error) {
	places, err := x.deps.Store.Shares(s.Name(), x.deps.Me.ID, maxPriorShares)
	if err != nil {
		return 0, false, err
	}
	stayed := true // the tag was the same since
	for _, at := range places {
		e, err := x.deps.Catalog.Shares.At(at, s.Name())
		if errdefs.IsNotFound(err) {
			continue // it was taken back
		}
		if err != nil {
			return 0, false, err
		}
		old := *e.Share
		if stayed {
			old.Created = s.Created
		}
		if a, err := old.Attest(); err == nil && bytes.Equal(a.Predicate, st.Predicate) {
			return at.Index, true, nil
		}
		stayed = stayed && old.Root().Digest == s.Root().Digest
	}
	return 0, false, nil
}
