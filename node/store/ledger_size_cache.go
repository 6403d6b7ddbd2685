package store

import (
	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
)

// maxCachedSizes bounds the number of logs in a sizeCache. Each takes about 250 bytes.
const maxCachedSizes = 1 << 14

// sizeCache holds the sizes of settled logs: those whose last commit left no staged entries and no pending change of
// state. The next commit to such a log needs no reads. Other logs are read from the database.
type sizeCache struct {
	sizes *cache.LRU[ledger.AuthorID, uint64]
}

func newSizeCache() sizeCache { return sizeCache{cache.New[ledger.AuthorID, uint64](maxCachedSizes)} }

// matches reports whether the cache has the given size for author's log.
func (s *sizeCache) matches(author ledger.AuthorID, size uint64) bool {
	known, ok := s.sizes.Peek(author)
	return ok && known == size
}

func (s *sizeCache) set(author ledger.AuthorID, size uint64) {
	s.sizes.Set(author, size)
}

// invalidate is called before anybody but the committer writes to a log.
func (s *sizeCache) invalidate(author ledger.AuthorID) {
	s.sizes.Delete(author)
}
