package images

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A logAnnouncer announces the stored logs of the authors who released, shared or endorsed an announced image. It does
// not know whom the user trusts. So it tells nothing that a peer could not learn by asking the image's holders.
type logAnnouncer struct {
	self   ledger.AuthorID
	store  *store.Store
	ledger *ledger.Ledger
	net    peers.Network
	log    *slog.Logger
	wake   chan struct{}

	mu      sync.Mutex
	images  map[string]digest.Digest // the root digests of the announced images, by infohash
	changed map[string]bool          // infohashes and digests that have news since the last update

	// Only update uses these.
	signers   map[string]imageSigners // by infohash
	announced map[ledger.AuthorID]bool
}

// imageSigners are the authors who released, shared or endorsed an image.
type imageSigners struct {
	authors map[ledger.AuthorID]bool
	digests []string // under which the image can be endorsed
}

// logAnnouncePause is the shortest time between two updates, each of which walks all images in memory.
const logAnnouncePause = time.Second

func newLogAnnouncer(
	self ledger.AuthorID, db *store.Store, logs *ledger.Ledger, net peers.Network, log *slog.Logger,
) *logAnnouncer {
	return &logAnnouncer{
		self:    self,
		store:   db,
		ledger:  logs,
		net:     net,
		log:     log,
		wake:    make(chan struct{}, 1),
		images:  map[string]digest.Digest{},
		changed: map[string]bool{},
		signers: map[string]imageSigners{},
	}
}

// addImage records that the node announces image ih.
func (a *logAnnouncer) addImage(ih metainfo.Infohash, root digest.Digest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.images[ih.String()], a.changed[ih.String()] = root, true
	a.schedule()
}

func (a *logAnnouncer) removeImage(ih metainfo.Infohash) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.images, ih.String())
	a.schedule()
}

// onEntries schedules an update if newly indexed entries may be about an announced image.
func (a *logAnnouncer) onEntries(entries []*ledger.Entry) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.images) == 0 {
		return
	}
	for _, e := range entries {
		if d, ok := authorlog.EndorsedDigest(e); ok {
			a.changed[d.String()] = true
		} else if r := releaseIn(e); r != nil && a.images[r.Infohash] != "" {
			a.changed[r.Infohash] = true
		}
	}
	if len(a.changed) > 0 {
		a.schedule()
	}
}

// releaseIn returns the image that e releases or shares, or nil.
func releaseIn(e *ledger.Entry) *ledger.Release {
	if e.Share != nil {
		return &e.Share.Release
	}
	return e.Release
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
			a.update(ctx)
			retry.Sleep(ctx, logAnnouncePause)
		}
	}
}

// update starts and stops announcements, so that they match the announced images and the stored logs.
func (a *logAnnouncer) update(ctx context.Context) {
	wanted := a.allSigners(ctx)
	var keys [][]byte
	for author := range wanted {
		if _, err := a.ledger.Head(author); err != nil || author == a.self { // own logs use peers.LogKey
			delete(wanted, author)
		} else if !a.announced[author] {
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

// allSigners returns the signers of all announced images. It reads only those of images with news.
func (a *logAnnouncer) allSigners(ctx context.Context) map[ledger.AuthorID]bool {
	a.mu.Lock()
	images, changed := maps.Clone(a.images), a.changed
	a.changed = map[string]bool{}
	a.mu.Unlock()
	maps.DeleteFunc(a.signers, func(ih string, s imageSigners) bool {
		return images[ih] == "" || changed[ih] || slices.ContainsFunc(s.digests, func(d string) bool { return changed[d] })
	})
	all := map[ledger.AuthorID]bool{}
	for ih, root := range images {
		if _, ok := a.signers[ih]; !ok && ctx.Err() == nil {
			s, err := a.readSigners(ih, root)
			if err != nil {
				a.log.Warn("cannot read who signed an image", "infohash", ih, "err", err)
				continue
			}
			a.signers[ih] = s
		}
		maps.Copy(all, a.signers[ih].authors)
	}
	return all
}

// readSigners also counts revoked entries, because peers need the log to learn of the revocation.
func (a *logAnnouncer) readSigners(infohash string, root digest.Digest) (imageSigners, error) {
	s := imageSigners{authors: map[ledger.AuthorID]bool{}, digests: []string{root.String()}}
	releases, err := a.store.ReleasesOf(infohash)
	if err != nil {
		return s, err
	}
	for _, at := range releases {
		s.authors[at.Author] = true
	}
	shares, err := a.store.Shares(infohash, "", 1)
	if err != nil {
		return s, err
	}
	for _, at := range shares {
		s.authors[at.Author] = true
		if e, _, err := authorlog.ReadEntry(a.ledger, at); err == nil && e.Share != nil {
			s.digests = append(s.digests, e.Share.Root().Digest.String()) // people sign the index of a single platform
		}
	}
	slices.Sort(s.digests)
	s.digests = slices.Compact(s.digests)
	for _, d := range s.digests {
		err = errors.Join(err, a.store.EachAbout(d, "", func(at store.EntryAt) bool {
			if s.authors[at.Author] {
				return true
			}
			if e, _, err := authorlog.ReadEntry(a.ledger, at); err == nil {
				if endorsed, _ := authorlog.EndorsedDigest(e); endorsed.String() == d {
					s.authors[at.Author] = true
				}
			}
			return true
		}))
	}
	return s, err
}
