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

// A wantedSet is the last result of wantedImages for all authors. Only its last three fields change.
type wantedSet struct {
	images   []wantedImage
	replaced []wantedImage // oldest first
	authors  map[ledger.AuthorID]bool
	// kept has the images that are safe from eviction without a pin of their own, with the keys of their rules.
	kept map[metainfo.Infohash][]string

	uploaded sync.Map    // the infohashes that keepUpload has protected since
	isStale  atomic.Bool // a signer has appended to a log since
	tally    tallyCache
}

// keptBy reports whether a follow rule keeps an image, or a pin keeps it as a referrer. It also returns those rules.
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

// reasonsByAuthor returns facts that hold only the rules, pins and replicas. Pins of shared images have the author "".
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

// OnEntries schedules an update of the wanted images if the new log entries may change them. It leaves the releases of
// uploaded images to [Pinner.Expect].
func (pn *Pinner) OnEntries(entries []*ledger.Entry) {
	needsUpdate := func(e *ledger.Entry) bool {
		_, isAttest := e.Statement.(*ledger.Attest)
		return e.Author == pn.deps.Me || !isAttest && !pn.uploads.has(e)
	}
	if !slices.ContainsFunc(entries, needsUpdate) {
		return
	}
	// During an update, the set may lack the author of a new rule.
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
