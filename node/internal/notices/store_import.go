package notices

import (
	"context"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

// maxSlots is more notices than an author's limit has space for.
const maxSlots = 2048

// importLog adds the notices that the local copy of author's log proves. It reads the entries after the version since,
// and returns the version for the next call. After a key change it proves all revocations again.
func (s *Store) importLog(ctx context.Context, author ledger.AuthorID, since Version) (Version, error) {
	log := s.localLog(author)
	if fault, err := s.deps.Ledger.Fault(author); err == nil {
		all, _ := decodeEvidence(fault.Evidence) // a wrong state cannot be proven without the log
		s.add(author, all)
		return Version{}, nil
	}
	if log.Rank <= 1 || log.Version == since { // a log without a signature is not public yet
		return since, nil
	}
	if since.Keys != log.Keys || since.Rank > log.Rank {
		since = Version{}
	}
	indexes, err := s.revocationsFrom(ctx, author, since.Rank)
	if err != nil {
		return since, err
	}
	var all []*notice
	for _, index := range append(indexes[max(0, len(indexes)-maxSlots):], log.Rank-1) {
		p, err := s.deps.Ledger.Prove(ctx, author, index)
		if err != nil {
			return since, err
		}
		proven, err := decode(p.Encode())
		if err != nil {
			return since, err
		}
		all = append(all, proven...)
	}
	s.add(author, slices.DeleteFunc(all, func(n *notice) bool { return n.slot > 0 && isVoid(n.periods, uint64(n.slot)) }))
	return log.Version, nil
}

// revocationsFrom returns the indexes of the revocations in author's log, from the given entry on.
func (s *Store) revocationsFrom(ctx context.Context, author ledger.AuthorID, from uint64) (all []uint64, err error) {
	if from == 0 { // most logs have none, and the state shows that faster
		items, err := s.deps.Ledger.States(author)
		if !slices.ContainsFunc(items, func(i ledger.Item) bool { return strings.HasPrefix(i.Key, "revoked/") }) {
			return nil, err
		}
	}
	err = s.deps.Ledger.EntriesOf(ctx, author, from, func(e *ledger.Entry) error {
		if e.Type == ledger.TypeRevoke {
			all = append(all, e.Index)
		}
		return nil
	})
	return all, err
}
