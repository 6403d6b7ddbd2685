package notices

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

const (
	// maxSlots limits a list of notices.
	maxSlots = 2048
	// maxRestrictions leaves space in a list for the head, the evidence, and two names for each restriction.
	maxRestrictions = maxSlots/2 - 1
)

// importLog adds the notices that the local copy of author's log proves. It reads the entries after the version since,
// and returns the version for the next call. After a key change it proves all revocations again.
func (s *Store) importLog(ctx context.Context, author ledger.AuthorID, since Version) (Version, error) {
	l, log := s.deps.Ledger, s.localLog(author)
	if fault, err := l.Fault(author); err == nil {
		return s.importFrozen(ctx, author, fault, since)
	}
	if log.Rank <= 1 || log.Version == since { // a log without a signature is not public yet
		return since, nil
	}
	if since.Keys != log.Keys || since.Rank > log.Rank {
		since = Version{}
	}
	indexes, err := newRevocations(ctx, l, author, since.Rank, log.Rank)
	if err != nil {
		return since, err
	}
	if author != s.deps.Self { // nobody else may have the signer's entries
		indexes = append(indexes, log.Rank-1)
	}
	all, err := prove(ctx, l, author, indexes)
	if err != nil {
		return since, err
	}
	s.add(author, all)
	return log.Version, nil
}

// importFrozen is importLog for a frozen log.
func (s *Store) importFrozen(
	ctx context.Context, author ledger.AuthorID, fault ledger.Fault, since Version,
) (Version, error) {
	now := Version{Keys: -1, Rank: fault.Common} // unlike that of any log
	if now == since {
		return since, nil
	}
	fork, _ := decodeEvidence(fault.Evidence) // a wrong state cannot be proven without the log
	all, err := proveFrozen(ctx, s.deps.Ledger, author)
	s.add(author, append(fork, all...))
	if err != nil {
		return since, err
	}
	return now, nil
}

// proveHistory verifies another history of author's frozen log, and returns the notices of its restrictions.
func (s *Store) proveHistory(
	ctx context.Context, author ledger.AuthorID, leaves [][]byte, checkpoint []byte,
) ([]*notice, error) {
	valid, err := s.deps.Ledger.StandingSize(author)
	if err != nil {
		return nil, err
	}
	other := ledger.New(ledger.NewMem(), s.deps.Ledger.Network())
	defer other.Forget(context.WithoutCancel(ctx), author) //nolint:errcheck // it only frees the memory sooner
	if _, err := other.Extend(ctx, author, 0, leaves, checkpoint); err != nil {
		return nil, err
	}
	// A final fault freezes the copy even if it has changed the keys.
	if _, err := other.Freeze(ctx, author, ledger.Fault{Kind: ledger.FaultKeys, Common: valid}); err != nil {
		return nil, err
	}
	return proveFrozen(ctx, other, author)
}

// proveFrozen returns the notices of the restrictions in l's frozen copy of author's log.
func proveFrozen(ctx context.Context, l *ledger.Ledger, author ledger.AuthorID) ([]*notice, error) {
	indexes, err := revocationsFrom(ctx, l, author, 0)
	if err != nil {
		return nil, err
	}
	restrictions, err := l.Restrictions(author)
	if err != nil {
		return nil, err
	}
	var moves []uint64
	for _, e := range restrictions {
		switch {
		case !IsLogged(l, e):
		case e.Release != nil:
			moves = append(moves, e.Index)
		default:
			indexes = append(indexes, e.Index)
		}
	}
	slices.Sort(indexes)
	all, err := prove(ctx, l, author, append(moves, slices.Compact(indexes)...))
	return withoutHeads(all), err
}

// prove returns the notices of the entries at the last maxSlots indexes, without void restrictions.
func prove(ctx context.Context, l *ledger.Ledger, author ledger.AuthorID, indexes []uint64) (all []*notice, _ error) {
	for _, index := range indexes[max(0, len(indexes)-maxSlots):] {
		p, err := l.Prove(ctx, author, index)
		if err != nil {
			return nil, err
		}
		proven, err := decode(p.Encode())
		if err != nil {
			return nil, err
		}
		all = append(all, proven...)
	}
	return slices.DeleteFunc(all, func(n *notice) bool { return n.entry != nil && isVoid(n.periods, n.entry.Index) }), nil
}

// maxScanned is the number of entries above which their revocations are looked up in the author's state.
const maxScanned = 2000

// newRevocations is revocationsFrom for a log of size entries that is not frozen. In a long one, it leaves out the
// revocations that a later one repeats.
func newRevocations(ctx context.Context, l *ledger.Ledger, author ledger.AuthorID, from, size uint64) ([]uint64, error) {
	if size-from > maxScanned {
		all, ok, err := l.Revocations(author)
		if ok || err != nil {
			return slices.DeleteFunc(all, func(index uint64) bool { return index < from }), err
		}
	}
	return revocationsFrom(ctx, l, author, from)
}

// revocationsFrom returns the indexes of the revocations in author's log, from the given entry on.
func revocationsFrom(
	ctx context.Context, l *ledger.Ledger, author ledger.AuthorID, from uint64,
) (all []uint64, err error) {
	if from == 0 { // most logs have none, and the state shows that faster
		items, err := l.States(author)
		if !slices.ContainsFunc(items, func(i ledger.Item) bool { return strings.HasPrefix(i.Key, "revoked/") }) {
			return nil, err
		}
	}
	err = l.EntriesOf(ctx, author, from, func(e *ledger.Entry) error {
		if e.Type == ledger.TypeRevoke {
			all = append(all, e.Index)
		}
		return nil
	})
	return all, err
}
