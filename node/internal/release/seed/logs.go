package seed

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/store"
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

	mu     sync.Mutex
	images map[string]bool // the announced infohashes; true if their authors must be read again

	// Only update uses these.
	releases  map[string][]store.ReleaseAt // by infohash
	announced map[ledger.AuthorID]bool
}

// authorUsage knows whose images the user has fetched. authorlog.Quotas implements it.
type authorUsage interface {
	IsInUse(ledger.AuthorID) bool
	FirstUses() <-chan struct{}
}

// logAnnouncePause is the shortest time between two updates, each of which walks all images in memory.
const logAnnouncePause = time.Second

func newLogAnnouncer(db *store.Store, usage authorUsage, net peers.Network, log *slog.Logger) *logAnnouncer {
	return &logAnnouncer{
		store:    db,
		usage:    usage,
		net:      net,
		log:      log,
		wake:     make(chan struct{}, 1),
		images:   map[string]bool{},
		releases: map[string][]store.ReleaseAt{},
	}
}

// addImage records that the node announces image ih.
func (a *logAnnouncer) addImage(ih metainfo.Infohash) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.images[ih.String()] = true
	a.schedule()
}

func (a *logAnnouncer) removeImage(ih metainfo.Infohash) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.images, ih.String())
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
		if _, ok := a.images[e.Release.Infohash]; ok {
			a.images[e.Release.Infohash] = true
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
	if err := provideAll(ctx, a.net, keys); err != nil {
		a.log.Warn("cannot announce logs", "err", err)
	}
}

// publishers returns the authors from whom the user has fetched the announced images.
func (a *logAnnouncer) publishers(ctx context.Context) map[ledger.AuthorID]bool {
	a.mu.Lock()
	images := maps.Clone(a.images)
	for ih := range images {
		a.images[ih] = false
	}
	a.mu.Unlock()
	maps.DeleteFunc(a.releases, func(ih string, _ []store.ReleaseAt) bool {
		hasNews, isAnnounced := images[ih]
		return hasNews || !isAnnounced
	})
	all := map[ledger.AuthorID]bool{}
	for ih := range images {
		if a.releases[ih] == nil && ctx.Err() == nil {
			a.releases[ih] = a.releasesOf(ih)
		}
		a.addAuthorsInUse(all, a.releases[ih])
	}
	return all
}

// releasesOf includes revoked releases, because peers need to learn of the revocation. It returns nil only on error.
func (a *logAnnouncer) releasesOf(infohash string) []store.ReleaseAt {
	releases, err := a.store.ReleasesOf(infohash)
	if err != nil {
		a.log.Warn("cannot read who released an image", "infohash", infohash, "err", err)
		return nil
	}
	return append([]store.ReleaseAt{}, releases...)
}

func (a *logAnnouncer) addAuthorsInUse(to map[ledger.AuthorID]bool, releases []store.ReleaseAt) {
	for _, at := range releases {
		if a.usage.IsInUse(at.Author) {
			to[at.Author] = true
		}
	}
}

// Publishers returns the authors from whom the user has fetched the stored images, including revoked ones.
func (s *Seeder) Publishers() map[ledger.AuthorID]bool {
	all := map[ledger.AuthorID]bool{}
	for _, hold := range s.deps.Inventory.All() {
		s.logs.addAuthorsInUse(all, s.logs.releasesOf(hold.Record.Infohash))
	}
	return all
}
