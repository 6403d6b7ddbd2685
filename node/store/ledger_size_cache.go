package store

import (
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
)

// maxCachedSizes bounds the number of logs in a sizeCache. Each takes about 250 bytes.
const maxCachedSizes = 1 << 14

// sizeCache caches the entry counts of authors' logs, so that the next commit to a log needs no database reads. A log
// is cached only if its last commit left no uncommitted entries and no unapplied state changes.
type sizeCache struct {
	sizes *lru.LRU[ledger.AuthorID, uint64]
}

func newSizeCache() sizeCache { return sizeCache{lru.New[ledger.AuthorID, uint64](maxCachedSizes)} }

// matches reports whether the cache has the given size for author's log.
func (s *sizeCache) matches(author ledger.AuthorID, size uint64) bool {
	known, ok := s.sizes.Peek(author)
	return ok && known == size
}

func (s *sizeCache) set(author ledger.AuthorID, size uint64) {
	s.sizes.Set(author, size)
}

// invalidate removes the cached entry count of author's log. Call it before any write to that log other than
// [Ledgers.Commit].
func (s *sizeCache) invalidate(author ledger.AuthorID) {
	s.sizes.Delete(author)
}
