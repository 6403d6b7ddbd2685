package retention

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A wantedSet holds the images that the node should have, and the replaced releases, as last computed for all authors.
// Goroutines share it without a lock, so only uploaded, isStale and tally may change after it is stored in PinState.
type wantedSet struct {
	images   []wantedImage
	replaced []wantedImage // oldest first
	authors  map[ledger.AuthorID]bool
	// kept holds the images that are protected from eviction without a pin of their own, each with the keys of the
	// follow rules that want it. The referrer of a pinned image may have no such keys.
	kept map[metainfo.Infohash][]string

	uploaded sync.Map    // the infohashes that keepUpload has protected since the set was computed
	isStale  atomic.Bool // an author has written to a log through this keeper since the set was computed
	tally    tallyCache
}

// keptBy reports whether an image is protected without a pin of its own, because a follow rule wants it or it is a
// referrer of a pinned image. It also returns the keys of those rules.
func (s *PinState) keptBy(infohash string) (rules []string, ok bool) {
	ih, err := metainfo.ParseInfohash(infohash)
	set := s.wanted.Load()
	rules, ok = set.kept[ih]
	_, isUploaded := set.uploaded.Load(ih)
	return rules, (ok || isUploaded) && err == nil
}

func (s *PinState) isKept(infohash string) bool {
	_, ok := s.keptBy(infohash)
	return ok
}

// updateWanted computes the wanted images, and protects them from eviction. It uses no network.
func (pn *Pinner) updateWanted(ctx context.Context) ([]wantedImage, error) {
	pn.wantedMu.Lock()
	defer pn.wantedMu.Unlock()
	reasons, err := pn.reasonsByAuthor()
	if err != nil {
		return nil, err
	}
	set := &wantedSet{authors: map[ledger.AuthorID]bool{}, kept: map[metainfo.Infohash][]string{}}
	lendable := pn.deps.PinState.Cfg.Lend - pn.ReplicaBytes()
	for author, f := range reasons {
		f.lendable = lendable
		if f, err = pn.completeFacts(ctx, author, f); err != nil {
			return nil, err
		}
		wanted := wantedImages(f)
		set.authors[author], set.images = true, append(set.images, wanted...)
		set.replaced = append(set.replaced, replacedImages(f, wanted)...)
	}
	slices.SortStableFunc(set.replaced, func(a, b wantedImage) int { return a.created.Compare(b.created) })
	for _, w := range set.images {
		switch rules := set.kept[w.infohash]; {
		case w.rule.key != "":
			set.kept[w.infohash] = append(rules, w.rule.key)
		case w.needsNoPin():
			set.kept[w.infohash] = rules
		}
	}
	pn.deps.PinState.wanted.Store(set)
	return set.images, nil
}

// reasonsByAuthor groups the follow rules, pins and replicas by author. The returned facts lack the author's log and
// the state of the disk, which completeFacts adds. Pins of shared upstream images have no author, and are under "".
func (pn *Pinner) reasonsByAuthor() (map[ledger.AuthorID]wantedFacts, error) {
	named, err := pn.replicaImages()
	for _, rec := range pn.deps.PinState.Pins.List() {
		if ih, err := metainfo.ParseInfohash(rec.Infohash); err == nil {
			r := release{author: rec.Author, digest: rec.Digest, infohash: ih}
			named = append(named, wantedImage{release: r, platforms: rec.platforms, pin: &rec})
		}
	}
	all := map[ledger.AuthorID]wantedFacts{}
	for _, w := range named {
		f := all[w.author]
		f.named = append(f.named, w)
		all[w.author] = f
	}
	for key, rec := range pn.deps.PinState.Pins.allFollowed() {
		if author, _, _ := strings.Cut(key, "/"); !isThirdPartyKey(key) {
			f := all[ledger.AuthorID(author)]
			f.rules = append(f.rules, followRule{key: key, keep: rec.Keep, platforms: rec.platforms})
			all[ledger.AuthorID(author)] = f
		}
	}
	return all, err
}

// completeFacts adds the author's log and the state of the disk to f.
func (pn *Pinner) completeFacts(ctx context.Context, author ledger.AuthorID, f wantedFacts) (_ wantedFacts, err error) {
	f.releases, err = pn.releases.of(ctx, author)
	return pn.withDiskState(ctx, f), err
}

func (pn *Pinner) withDiskState(ctx context.Context, f wantedFacts) wantedFacts {
	f.isHere = func(r release, p platforms) bool { return pn.hasPlatforms(ctx, r.infohash, p) }
	f.isRemoved = func(r release) bool { return pn.deps.LocalImages.IsRemoved(r.infohash.String()) }
	f.blobsOf = func(r release) (all []digest.Digest) {
		if hold, ok := pn.deps.Inventory.Get(r.infohash); ok {
			for _, b := range hold.Map.Blobs {
				all = append(all, b.Digest)
			}
		}
		return all
	}
	f.isLost = func(r release) bool { return pn.deps.Inventory.IsLost(r.infohash) }
	f.imagesWith = func(blob digest.Digest) (roots []digest.Digest) {
		for _, ih := range pn.deps.Inventory.WithBlob(blob) {
			if hold, ok := pn.deps.Inventory.Get(ih); ok {
				roots = append(roots, hold.Record.Root.Digest)
			}
		}
		return roots
	}
	return f
}

// OnEntries is called with new entries of authors' logs. It schedules an update of the wanted set if they may change
// it. It ignores the releases of images that were uploaded to this keeper, because [Pinner.Expect] handles those.
func (pn *Pinner) OnEntries(entries []*ledger.Entry) {
	needsUpdate := func(e *ledger.Entry) bool {
		_, isAttest := e.Statement.(*ledger.Attest)
		return e.Author == pn.deps.Me || (!isAttest && !pn.uploads.has(e))
	}
	if !slices.ContainsFunc(entries, needsUpdate) {
		return
	}
	// If an update is running, the stored set may lack the author of a rule that was just added. So do not filter by
	// its authors, and ask for another update.
	if !pn.wantedMu.TryLock() {
		pn.deps.PinState.Pins.wake()
		return
	}
	defer pn.wantedMu.Unlock()
	authors := pn.deps.PinState.wanted.Load().authors
	if slices.ContainsFunc(entries, func(e *ledger.Entry) bool { return authors[e.Author] || e.Author == pn.deps.Me }) {
		pn.deps.PinState.Pins.wake()
	}
}

// Keeps reports whether an image is pinned or otherwise in the wanted set.
func (pn *Pinner) Keeps(ih metainfo.Infohash, root digest.Digest) bool {
	return pn.deps.PinState.IsPinned(root) || pn.deps.PinState.isKept(ih.String())
}
