package talk

import (
	"maps"
	"slices"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
)

// maxBoards limits the repositories whose discussion threads are cached. Repositories whose threads the node keeps up
// to date do not count.
const maxBoards = 1000

// A boardCache caches each repository's discussion threads, by AUTHOR-ID/REPO. Repositories whose threads the node
// keeps up to date are never evicted, because every sync reads them and the inbox points to their messages. It is not
// safe for concurrent use.
type boardCache struct {
	pinned map[string]*board
	recent *lru.LRU[string, *board]
}

func newBoardCache() *boardCache {
	return &boardCache{pinned: map[string]*board{}, recent: lru.New[string, *board](maxBoards)}
}

// get returns the cached discussion threads of repo. If repo is not cached, it adds an empty entry that is marked as
// stale.
func (c *boardCache) get(repo string) *board {
	if b, ok := c.pinned[repo]; ok {
		return b
	}
	b, ok := c.recent.Get(repo)
	if !ok {
		b = &board{repo: repo, byAuthor: map[ledger.AuthorID][]*message{}, isStale: true}
		c.recent.Set(repo, b)
	}
	return b
}

// pin keeps the discussion threads of repo from being evicted from the cache.
func (c *boardCache) pin(repo string) {
	c.pinned[repo] = c.get(repo)
	c.recent.Delete(repo)
}

// matching returns the cached discussion threads of repo, if any, or those of all cached repositories if repo is "".
func (c *boardCache) matching(repo string) []*board {
	if repo == "" {
		all := slices.Collect(maps.Values(c.pinned))
		for _, b := range c.recent.All() {
			all = append(all, b)
		}
		return all
	}
	if b, ok := c.pinned[repo]; ok {
		return []*board{b}
	}
	if b, ok := c.recent.Peek(repo); ok {
		return []*board{b}
	}
	return nil
}
