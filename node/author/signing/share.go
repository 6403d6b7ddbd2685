package signing

import (
	"bytes"
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// maxPriorShares limits how many of this node's earlier log entries about an upstream tag are checked for a duplicate.
const maxPriorShares = 64

// Share appends s to this node's log, and returns the entry with its inclusion proof. s states which digest an
// upstream tag had on a given day. With opts.Propose, nothing is appended and the proof is nil. An equal earlier entry
// is reused (Appended.Existed) if the tag has not changed since, or if it has the same date.
func Share(ctx context.Context, x *Signer, s *ledger.Share, opts api.Way) (api.Said, *ledger.Proved, error) {
	st, err := s.Attest()
	if err != nil {
		return api.Said{}, nil, WrapBadEntry(err)
	}
	entry, _, err := x.isRevoked(&ledger.Revoke{Digest: st.Subject}, 0)
	if err == nil && entry > 0 {
		err = fmt.Errorf("%w: you revoked %s in entry %d, and that is permanent", ledger.ErrRevoked, st.Subject, entry)
	}
	if err != nil {
		return api.Said{}, nil, err
	}
	return x.appendAndProve(ctx, st, opts, func() (uint64, bool, error) { return shareOfTag(x, s, st) })
}

// shareOfTag looks in this node's log for an entry that already shares the upstream image as s does, and returns its
// index. st is s in the form of an attestation.
func shareOfTag(x *Signer, s *ledger.Share, st *ledger.Attest) (entry uint64, is bool, err error) {
	places, err := x.deps.Store.Shares(s.Name(), x.deps.Me.ID, maxPriorShares)
	if err != nil {
		return 0, false, err
	}
	stayed := true // no newer entry has another digest for the tag
	for _, at := range places {
		e, err := x.deps.Catalog.Shares.At(at, s.Name())
		if api.IsNotFound(err) {
			continue // revoked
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
