package seed

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A logAnnouncer announces the logs of the authors from whom the user has fetched an announced image. It never
// announces a log just because it is stored, since a full node prefers those of trusted authors. Peers find the logs of
// endorsers and sharers through the image's own announcement; see [authorlog.Syncer.FetchFromHolders].
type logAnnouncer struct {
	store *store.Store
	usage authorUsage
	net   peers.Network
	log   *slog.Logger
	wake  chan struct{}

	mu      sync.Mutex
	images  map[metainfo.Infohash]bool // the announced ones
	changed map[metainfo.Infohash]bool // the images whose authors must be counted again
	authors map[metainfo.Infohash][]ledger.AuthorID

	// Only update uses these.
	counts    map[ledger.AuthorID]int // how often each is in authors
	announced map[ledger.AuthorID]bool
}

// authorUsage knows whose images the user has fetched. authorlog.Quotas implements it.
type authorUsage interface {
	IsInUse(ledger.AuthorID) bool
	FirstUses() <-chan struct{}
}

// logAnnouncePause is the shortest time between two updates.
const logAnnouncePause = time.Second

func newLogAnnouncer(db *store.Store, usage authorUsage, net peers.Network, log *slog.Logger) *logAnnouncer {
	return &logAnnouncer{
		store:   db,
		usage:   usage,
		net:     net,
		log:     log,
		wake:    make(chan struct{}, 1),
		images:  map[metainfo.Infohash]bool{},
		changed: map[metainfo.Infohash]bool{},
		authors: map[metainfo.Infohash][]ledger.AuthorID{},
		counts:  map[ledger.AuthorID]int{},
	}
}

// addImage records that the node announces image ih.
func (a *logAnnouncer) addImage(ih metainfo.Infohash) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.images[ih], a.changed[ih] = true, true
	a.schedule()
}

func (a *logAnnouncer) removeImage(ih metainfo.Infohash) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.images, ih)
	a.changed[ih] = true
	a.schedule()
}

// onEntries schedules an update if newly indexed entries release an announced image.
func (a *logAnnouncer) onEntries(entries []*ledger.Entry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range entries {
		if e.Release == nil {
			continue
		}
		if ih, err := metainfo.ParseInfohash(e.Release.Infohash); err == nil && a.images[ih] {
			a.changed[ih] = true
			a.schedule()
		}
	}
}

func (a *logAnnouncer) schedule() {
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

func (a *logAnnouncer) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.wake:
		case <-a.usage.FirstUses():
		}
		a.update(ctx)
		retry.Sleep(ctx, logAnnouncePause)
	}
}

// update starts and stops announcements, so that they match the announced images.
func (a *logAnnouncer) update(ctx context.Context) {
	wanted := a.publishers(ctx)
	var keys [][]byte
	for author := range wanted {
		if !a.announced[author] {
			keys = append(keys, peers.LogHolderKey(author))
		}
	}
	for author := range a.announced {
		if !wanted[author] {
			a.net.StopProvide(peers.LogHolderKey(author))
		}
	}
	a.announced = wanted
	if len(keys) == 0 {
		return
	}
	if err := a.net.ProvideAll(keys...); err != nil {
		a.log.Warn("cannot announce logs", "err", err)
	}
}

// publishers returns the authors from whom the user has fetched the announced images.
func (a *logAnnouncer) publishers(ctx context.Context) map[ledger.AuthorID]bool {
	a.mu.Lock()
	changed := a.changed
	a.changed = map[metainfo.Infohash]bool{}
	for ih := range changed {
		for _, author := range a.authors[ih] {
			a.counts[author]--
		}
		delete(a.authors, ih)
	}
	a.mu.Unlock()
	for ih := range changed {
		if ctx.Err() == nil {
			a.recount(ih)
		}
	}
	all := map[ledger.AuthorID]bool{}
	for author, n := range a.counts {
		if n == 0 {
			delete(a.counts, author)
		} else if a.usage.IsInUse(author) {
			all[author] = true
		}
	}
	return all
}

// recount adds the authors of a changed image. After an error, the next update tries again.
func (a *logAnnouncer) recount(ih metainfo.Infohash) {
	authors, ok := a.authorsOf(ih.String())
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.images[ih] {
		return
	}
	if !ok {
		a.changed[ih] = true
	}
	a.authors[ih] = authors
	for _, author := range authors {
		a.counts[author]++
	}
}

// authorsOf includes the authors of revoked releases, because peers need to learn of the revocation. It logs errors.
func (a *logAnnouncer) authorsOf(infohash string) (authors []ledger.AuthorID, ok bool) {
	releases, err := a.store.ReleasesOf(infohash)
	if err != nil {
		a.log.Warn("cannot read who released an image", "infohash", infohash, "err", err)
		return nil, false
	}
	for _, at := range releases {
		if !slices.Contains(authors, at.Author) {
			authors = append(authors, at.Author)
		}
	}
	return authors, true
}

// currentAuthors is authorsOf, but reads the database only if the last update did not count the image as it is now.
func (a *logAnnouncer) currentAuthors(infohash string) []ledger.AuthorID {
	ih, _ := metainfo.ParseInfohash(infohash) // loadInventory parsed it
	a.mu.Lock()
	authors, isChanged := a.authors[ih], a.changed[ih]
	a.mu.Unlock()
	if len(authors) == 0 || isChanged {
		authors, _ = a.authorsOf(infohash)
	}
	return authors
}

// Publishers returns the authors from whom the user has fetched the stored images, including revoked ones.
func (s *Seeder) Publishers() map[ledger.AuthorID]bool {
	all := map[ledger.AuthorID]bool{}
	for _, hold := range s.deps.Inventory.All() {
		for _, author := range s.logs.currentAuthors(hold.Record.Infohash) {
			if !all[author] && s.logs.usage.IsInUse(author) {
				all[author] = true
			}
		}
	}
	return all
}
