package news

import (
	"maps"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/seed"
)

// A watchList records which repositories with local images have new entries in their authors' logs. An entry about any
// other repository costs only a map lookup.
type watchList struct {
	changed chan struct{} // signalled when a new log entry affects a watched repository

	mu       sync.Mutex
	byAuthor map[ledger.AuthorID]map[string]bool // names of repositories by author
	stale    map[seed.Repo]bool                  // repositories with new entries since the last scan
}

func newWatchList() *watchList {
	return &watchList{changed: make(chan struct{}, 1), stale: map[seed.Repo]bool{}}
}

// onEntries marks the watched repositories that the new log entries affect, so that the next scan rechecks them.
func (w *watchList) onEntries(entries []*ledger.Entry) {
	w.mu.Lock()
	defer w.mu.Unlock()
	some := false
	for _, e := range entries {
		repos := w.byAuthor[e.Author]
		if repos == nil || e.Share != nil {
			continue
		}
		if e.Release != nil {
			if repos[e.Release.Repo] {
				w.stale[seed.Repo{Author: e.Author, Name: e.Release.Repo}], some = true, true
			}
			continue
		}
		switch e.Statement.(type) {
		case *ledger.Attest, *ledger.Endorse, *ledger.Vouch:
			continue
		}
		for repo := range repos { // the entry may revoke any release
			w.stale[seed.Repo{Author: e.Author, Name: repo}], some = true, true
		}
	}
	if some {
		select {
		case w.changed <- struct{}{}:
		default:
		}
	}
}

// set replaces the watched repositories.
func (w *watchList) set(have inventory) {
	of := map[ledger.AuthorID]map[string]bool{}
	for repo := range have {
		if of[repo.Author] == nil {
			of[repo.Author] = map[string]bool{}
		}
		of[repo.Author][repo.Name] = true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byAuthor = of
}

// drainStale returns the repositories that have had new log entries since the previous call, and clears that set.
func (w *watchList) drainStale() map[seed.Repo]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	stale := w.stale
	w.stale = map[seed.Repo]bool{}
	return stale
}

// markStale marks repositories so that the next scan of local images recomputes their notifications.
func (w *watchList) markStale(stale map[seed.Repo]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.Copy(w.stale, stale)
}
