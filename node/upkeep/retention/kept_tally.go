package retention

import (
	"context"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxRefreshed limits the cost of a status request. Up to this many wanted and replaced images, the request computes
// the wanted set again. With more, it reports the last computed set plus the images uploaded since. Images that those
// uploads have pushed beyond a rule's limit then still count, until the whole set is next computed.
const maxRefreshed = 2000

// refreshWanted computes the wanted set again for a status request, unless it has more than maxRefreshed images.
func (pn *Pinner) refreshWanted(ctx context.Context) error {
	if pn.deps.PinState.wanted.Load().isLarge() {
		return nil
	}
	_, err := pn.updateWanted(ctx)
	return err
}

func (set *wantedSet) isLarge() bool { return len(set.images)+len(set.replaced) > maxRefreshed }

// A keptTally holds the number and size of the images that follow rules keep, for status requests.
type keptTally struct {
	images map[ledger.AuthorID]KeptImages
	bytes  map[ledger.AuthorID]int64
	total  int64

	counted map[authorImage]bool
	users   map[digest.Digest][]ledger.AuthorID // the authors whose images contain each file, so that it counts once
}

type authorImage struct {
	author   ledger.AuthorID
	infohash metainfo.Infohash
}

// A tallyCache caches the number and size of the images that follow rules keep in one wantedSet. It also lists the
// images that were uploaded after that set was computed.
type tallyCache struct {
	mu      sync.Mutex
	tally   *keptTally // nil until a status needs it
	version uint64     // the version of the seed.Inventory when the tally was last used
	uploads []wantedImage
	added   int // how many of the uploads are in the tally
}

func (c *tallyCache) addUploads(wanted []wantedImage) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.uploads = append(c.uploads, wanted...)
}

// withTally calls read with the tally of the current wanted set: how many images the follow rules keep for each author,
// which of them are missing, and their size in bytes. Counting that visits every image. So for a large set, it only
// adds the uploaded images to the last tally, as long as uploads are the only change to the stored images.
func (pn *Pinner) withTally(ctx context.Context, read func(*keptTally)) {
	set := pn.deps.PinState.wanted.Load()
	c := &set.tally
	c.mu.Lock()
	defer c.mu.Unlock()
	stored, version, onlyGrew := pn.deps.Inventory.AddedSince(c.version)
	isFetched := func(hold *seed.LocalImage) bool {
		isThis := func(w wantedImage) bool { return w.digest == hold.Record.Root.Digest }
		return !slices.ContainsFunc(c.uploads[c.added:], isThis)
	}
	if c.tally == nil || !set.isLarge() || !onlyGrew || slices.ContainsFunc(stored, isFetched) {
		c.tally, c.added = pn.tallyOf(ctx, set), 0
	}
	for _, w := range c.uploads[c.added:] {
		pn.addImage(ctx, c.tally, w)
	}
	c.version, c.added = version, len(c.uploads)
	read(c.tally)
}

func (pn *Pinner) tallyOf(ctx context.Context, set *wantedSet) *keptTally {
	t := &keptTally{
		images:  map[ledger.AuthorID]KeptImages{},
		bytes:   map[ledger.AuthorID]int64{},
		counted: map[authorImage]bool{},
		users:   map[digest.Digest][]ledger.AuthorID{},
	}
	for _, w := range set.images {
		pn.addImage(ctx, t, w)
	}
	for _, w := range set.replaced {
		pn.addFiles(t, w)
	}
	return t
}

// addImage adds the image w to t's count of kept images, and its files to t's sizes. It does nothing if no follow rule
// keeps w, or if w is already counted.
func (pn *Pinner) addImage(ctx context.Context, t *keptTally, w wantedImage) {
	id := authorImage{w.author, w.infohash}
	if w.rule.key == "" || t.counted[id] {
		return
	}
	t.counted[id] = true
	k := t.images[w.author]
	k.Images++
	if !pn.hasPlatforms(ctx, w.infohash, w.platforms) {
		k.Missing = append(k.Missing, w.name())
	}
	t.images[w.author] = k
	pn.addFiles(t, w)
}

func (pn *Pinner) addFiles(t *keptTally, w wantedImage) {
	hold, ok := pn.deps.Inventory.Get(w.infohash)
	if !ok || w.rule.key == "" {
		return
	}
	for _, b := range hold.Map.Blobs {
		if t.users[b.Digest] == nil {
			t.total += b.Size
		}
		if !slices.Contains(t.users[b.Digest], w.author) {
			t.users[b.Digest] = append(t.users[b.Digest], w.author)
			t.bytes[w.author] += b.Size
		}
	}
}
