package news

import (
	"maps"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/images"
)

// watchList are the repositories of which something is here. What is said about any other costs a look into
// a map.
type watchList struct {
	changed chan struct{} // has one when something was said about one of them

	mu       sync.Mutex
	byAuthor map[ledger.AuthorID]map[string]bool // names of repositories by author
	stale    map[images.Repo]bool                // something was said about these
}

func newWatchList() *watchList {
	return &watchList{changed: make(chan struct{}, 1), stale: map[images.Repo]bool{}}
}

// onEntries is told of new entries.
func (h *watchList) onEntries(entries []*ledger.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	some := false
	for _, e := range entries {
		repos := h.byAuthor[e.Author]
		if repos == nil || e.Share != nil {
			continue
		}
		if e.Release != nil {
			if repos[e.Release.Repo] {
				h.stale[images.Repo{Author: e.Author, Name: e.Release.Repo}], some = true, true
			}
			continue
		}
		switch e.Statement.(type) {
		case *ledger.Attest, *ledger.Endorse, *ledger.Vouch:
			continue
		}
		for repo := range repos { // it may take back any release
			h.stale[images.Repo{Author: e.Author, Name: repo}], some = true, true
		}
	}
	if some {
		select {
		case h.changed <- struct{}{}:
		default:
		}
	}
}

// set replaces the repositories.
func (h *watchList) set(have inventory) {
	of := map[ledger.AuthorID]map[string]bool{}
	for repo := range have {
		if of[repo.Author] == nil {
			of[repo.Author] = map[string]bool{}
		}
		of[repo.Author][repo.Name] = true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.byAuthor = of
}

// drainStale gives those about which something was said since the last time.
func (h *watchList) drainStale() map[images.Repo]bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	stale := h.stale
	h.stale = map[images.Repo]bool{}
	return stale
}

// markStale has them looked at the next time.
func (h *watchList) markStale(stale map[images.Repo]bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.Copy(h.stale, stale)
}
