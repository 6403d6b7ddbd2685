package store

import (
	"sync"

	"github.com/dockchains/dockchain/ledger"
)

// maxCachedSizes bounds the logs that settled remembers, about 150 bytes each.
const maxCachedSizes = 1 << 14

// sizeCache remembers logs as their last commit left them: with so many entries,
// with nothing staged beyond them and no change of a state to be moved. The next
// commit to one of them needs to read nothing. What it does not know is read.
type sizeCache struct {
	mu    sync.Mutex
	sizes map[ledger.AuthorID]uint64
}

// matches tells whether a log is known to be settled at a size.
func (s *sizeCache) matches(author ledger.AuthorID, size uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	known, ok := s.sizes[author]
	return ok && known == size
}

func (s *sizeCache) set(author ledger.AuthorID, size uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sizes == nil || len(s.sizes) >= maxCachedSizes {
		s.sizes = map[ledger.AuthorID]uint64{}
	}
	s.sizes[author] = size
}

// invalidate is called before anybody but the committer writes to a log.
func (s *sizeCache) invalidate(author ledger.AuthorID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sizes, author)
}
