package notices

import (
	"errors"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// maxCachedProven limits the authors whose proven entries are cached.
const maxCachedProven = 8

// provenInputs identifies all that the proven entries of a log depend on, unless that is frozen.
type provenInputs struct {
	changes uint64 // of the Store
	root    tlog.Hash
}

type cachedProven struct {
	inputs  provenInputs
	entries []*ledger.Entry
}

// provenEntries is for [ledger.Ledger.ApplyRestrictions]. The ledger asks for each release that it judges, so without
// a cache, indexing a log would cost its releases times its revocations.
func (s *Store) provenEntries(author ledger.AuthorID) []*ledger.Entry {
	if !s.get(author).isUrgent() {
		return nil
	}
	inputs, mayCache := s.provenInputsOf(author)
	if cached, ok := s.proven.Get(author); ok && mayCache && cached.inputs == inputs {
		return cached.entries
	}
	entries := slices.Clip(s.collectProven(author))
	if after, ok := s.provenInputsOf(author); ok && mayCache && after == inputs {
		s.proven.Set(author, cachedProven{inputs, entries})
	}
	return entries
}

func (s *Store) provenInputsOf(author ledger.AuthorID) (_ provenInputs, mayCache bool) {
	head, headErr := s.deps.Ledger.Head(author)
	_, faultErr := s.deps.Ledger.Fault(author)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return provenInputs{s.changes, head.Root}, headErr == nil && errors.Is(faultErr, ledger.ErrNotFound)
}
