package retention

import (
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
)

// A snapshot selects images among the records of all stored ones. It reads those records once, when it first needs
// them, so that the removal of many names does not decode them for each.
type snapshot struct {
	gc                 *Collector
	held               []store.Held
	pulled             []pulledImage
	hasHeld, hasPulled bool
	sharers            map[string][]authorlog.Sharer // by infohash
	firstRead          time.Time                     // zero until something was read
}

func (gc *Collector) newSnapshot() *snapshot {
	return &snapshot{gc: gc, sharers: map[string][]authorlog.Sharer{}}
}

// snapshotTTL limits how long a snapshot is reused, because pulls and fetches go on adding records.
const snapshotTTL = time.Second

// expire drops the records if they are older than snapshotTTL.
func (x *snapshot) expire() {
	if time.Since(x.firstRead) >= snapshotTTL {
		*x = *x.gc.newSnapshot()
	}
}

func (x *snapshot) noteRead() {
	if x.firstRead.IsZero() {
		x.firstRead = time.Now()
	}
}

// filterLocal returns the seeded images that match, including those that are stored for only some platforms.
func (x *snapshot) filterLocal(is func(store.Held) bool) (found []store.Held, _ error) {
	if !x.hasHeld {
		all, err := x.gc.deps.Store.AllHeld()
		if err != nil {
			return nil, err
		}
		for _, hold := range x.gc.deps.Inventory.Partial() {
			all = append(all, hold.Record)
		}
		x.held, x.hasHeld = all, true
		x.noteRead()
	}
	for _, rec := range x.held {
		if is(rec) {
			found = append(found, rec)
		}
	}
	return found, nil
}

// pulledImages is like [Collector.pulledImages]. The caller must not change the result.
func (x *snapshot) pulledImages() ([]pulledImage, error) {
	if !x.hasPulled {
		all, err := x.gc.pulledImages()
		if err != nil {
			return nil, err
		}
		x.pulled, x.hasPulled = all, true
		x.noteRead()
	}
	return x.pulled, nil
}

// sharersOf returns who shares a seeded image. It returns none for a release, and if the records are unreadable.
func (x *snapshot) sharersOf(infohash string) []authorlog.Sharer {
	all, ok := x.sharers[infohash]
	if ok {
		return all
	}
	if places, err := x.gc.deps.Store.ReleasesOf(infohash); err == nil && len(places) == 0 {
		if found, _, err := x.gc.deps.Shares.Of(infohash); err == nil {
			all = found
		}
	}
	x.sharers[infohash] = all
	return all
}

// forget drops the records and tags that r has deleted.
func (x *snapshot) forget(r *removal) {
	x.held = slices.DeleteFunc(x.held, func(rec store.Held) bool { return r.removesTorrent(rec.Infohash) })
	for _, gone := range r.untagged() {
		for i, p := range x.pulled {
			if p.root == gone.root { // two spellings of a repository share their tags
				x.pulled[i].otherTags = without(p.otherTags, gone.tags)
			}
		}
		if len(gone.otherTags) == 0 {
			x.pulled = slices.DeleteFunc(x.pulled, gone.isSame)
		}
	}
}

// pulledImages returns all images that were pulled from other registries. None of their tags is selected for removal
// yet.
func (gc *Collector) pulledImages() (all []pulledImage, err error) {
	err = gc.deps.Upstream.View(func(tx kv.Txn) error {
		tags := pulled.ReadTagIndex(tx)
		for key, b := range tx.Each(pulled.ImageKey, "") {
			a, err := pulled.DecodeTagRecord(b)
			if err != nil {
				continue // skip corrupt records
			}
			name, _, _ := strings.Cut(key, "@")
			p := pulledImage{name: name, root: a.Root.Digest, otherTags: tags.Of(name, a.Root.Digest)}
			if ref, err := upstream.ParseRef(name); err == nil {
				p.repository = ref.Repository()
			}
			all = append(all, p)
		}
		return tx.Err()
	})
	return all, err
}

// without returns a copy of all that lacks the elements of some.
func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}
