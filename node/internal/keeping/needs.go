package keeping

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/problem"

	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Why an image stays. What has no such reason may make room for others.
const (
	ownImage    = "released by this node"
	pinnedImage = "pinned"
	sharedImage = "shared by this node"
	fetched     = "fetched"
	fromOthers  = "from another registry"
	lentImage   = "kept for others"
	spareImage  = "held for everybody in --share-room"
)

// unit is an image that is here, with its files.
type unit struct {
	root     digest.Digest
	infohash string   // "" for one of another registry that nobody released
	names    []string // under which it was pulled from another registry
	name     string   // for people
	size     int64
	files    []digest.Digest
	why      string
	used     time.Time    // last
	refused  bool         // none of its releases is accepted any more
	part     *images.Part // nil: all of it is here
	others
}

// others are the nodes that are known to have an image too.
type others struct {
	holders int
	counted bool
}

// stays reports whether the quota has no say in it.
func (u *unit) stays() bool {
	return u.why == ownImage && !u.refused || u.why == pinnedImage || u.why == sharedImage
}

// stock is what is needed, and by what.
type stock struct {
	shelf   map[digest.Digest]bool // by the local registry
	loose   map[digest.Digest]bool // by pins that are no units, and by proposals
	mounted []digest.Digest        // those of loose that podman has from here
	units   []*unit
	stale   []store.Held // records of images that are not here whole
	brief   bool         // nobody asks for names, and whether images are still accepted
}

func newStock() *stock {
	return &stock{shelf: map[digest.Digest]bool{}, loose: map[digest.Digest]bool{}}
}

// needed is everything.
func (s *stock) needed() map[digest.Digest]bool {
	all := map[digest.Digest]bool{}
	for _, set := range []map[digest.Digest]bool{s.shelf, s.loose} {
		for d := range set {
			all[d] = true
		}
	}
	for _, u := range s.units {
		for _, d := range u.files {
			all[d] = true
		}
	}
	return all
}

// stays tells of images that the quota has no say in, whatever else they are.
func (s *stock) stays() func(root digest.Digest) bool {
	roots := map[digest.Digest]bool{}
	for _, u := range s.units {
		roots[u.root] = roots[u.root] || u.stays()
	}
	return func(root digest.Digest) bool { return roots[root] || s.loose[root] }
}

// takeStock finds out what is needed. Whoever brings something meanwhile is known to
// the blob store.
func (collector *Collector) takeStock(ctx context.Context, sweep Sweep, gone func(CollectedItem)) (*stock, error) {
	collector.Pullthrough.TouchGiven()
	s := newStock()
	return s, collector.needs(ctx, s, sweep, gone)
}

func (collector *Collector) needs(ctx context.Context, s *stock, sweep Sweep, gone func(CollectedItem)) error {
	if err := collector.heldUnits(ctx, s); err != nil {
		return fmt.Errorf("reading the images held: %w", err)
	}
	if err := collector.upstreamUnits(s); err != nil {
		return fmt.Errorf("reading the images of other registries: %w", err)
	}
	if err := collector.looseNeeds(s); err != nil {
		return fmt.Errorf("reading pins: %w", err)
	}
	if err := collector.readmeNeeds(s); err != nil {
		return fmt.Errorf("reading which READMEs there are: %w", err)
	}
	sweep.Stays = s.stays()
	if collector.Shelf != nil {
		if err := collector.Shelf.Needs(ctx, sweep, func(d digest.Digest) { s.shelf[d] = true }, gone); err != nil {
			return err
		}
	}
	return nil
}

// heldUnits are the images that are held, and the records of those that are not
// whole.
func (collector *Collector) heldUnits(ctx context.Context, s *stock) error {
	records, err := collector.Store.AllHeld()
	if err != nil {
		return err
	}
	for _, rec := range records {
		ih, err := metainfo.ParseInfohash(rec.Infohash)
		if err != nil {
			return err
		}
		hold, ok := collector.Seeding.Holdings.Image(ih)
		if ok {
			err = collector.addHeld(ctx, s, ih, hold)
		} else {
			err = collector.partNeeds(ctx, s, rec, ih)
		}
		if err != nil {
			return err
		}
	}
	for _, hold := range collector.Seeding.Holdings.Parts() {
		ih, err := metainfo.ParseInfohash(hold.Record.Infohash)
		if err == nil {
			err = collector.addHeld(ctx, s, ih, hold)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// addHeld is for an image that is held, with as much of it as is here.
func (collector *Collector) addHeld(ctx context.Context, s *stock, ih metainfo.Infohash, hold *images.Holding) (err error) {
	rec := hold.Record
	u := &unit{
		root: rec.Root.Digest, infohash: rec.Infohash, size: hold.Map.Size, files: []digest.Digest{rec.Map},
		used: collector.Seeding.Holdings.LastUse(ih), part: hold.Part,
	}
	for _, b := range hold.Map.Blobs {
		u.files = append(u.files, b.Digest)
	}
	u.files = append(u.files, collector.Seeding.Holdings.Beside(ih)...)
	if u.why, err = collector.whyHeld(ih, rec.Root.Digest); err != nil {
		return err
	}
	u.holders, u.counted = collector.Pins.Keeping.Counts.Of(ih)
	if !s.brief {
		u.name = collector.imageName(ctx, ih, rec.Root.Digest)
		u.refused = (!u.stays() || u.why == ownImage && collector.isTakenBack(ctx, ih)) && !collector.Trust.MayGive(ctx, ih)
	}
	s.units = append(s.units, u)
	return nil
}

// partNeeds is for an image that is not here whole. What is left of one that would stay is needed:
// nobody else may have it.
func (collector *Collector) partNeeds(ctx context.Context, s *stock, rec store.Held, ih metainfo.Infohash) error {
	why, err := collector.whyHeld(ih, rec.Root.Digest)
	if err != nil {
		return err
	}
	u := unit{why: why, refused: why == ownImage && collector.isTakenBack(ctx, ih)}
	if !u.stays() {
		s.stale = append(s.stale, rec)
		return nil
	}
	if m, err := collector.Seeding.ReadMap(rec.Map); err == nil {
		s.loose[rec.Map] = true
		for _, b := range m.Blobs {
			s.loose[b.Digest] = true
		}
	}
	return nil
}

func (collector *Collector) whyHeld(ih metainfo.Infohash, root digest.Digest) (string, error) {
	if collector.Pins.IsPinned(root) {
		return pinnedImage, nil
	}
	places, err := collector.Store.ReleasesOf(ih.String())
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(places, func(at store.ReleaseAt) bool { return at.Author == collector.Me.ID }) {
		return ownImage, nil
	}
	if collector.Sharing.IsShared(ih.String()) {
		return sharedImage, nil
	}
	if collector.Spare.Has(ih) {
		return spareImage, nil
	}
	if collector.Pins.IsLent(ih) {
		return lentImage, nil
	}
	return fetched, nil
}

// isTakenBack reports whether the newest release of an image was revoked. What is refused
// for another reason, as for want of witnesses, may be accepted later.
func (collector *Collector) isTakenBack(ctx context.Context, ih metainfo.Infohash) bool {
	var e *problem.RejectedError
	return errors.As(collector.Trust.WhyNot(ctx, ih), &e) && slices.ContainsFunc(e.Verdict.Reasons, func(r ledger.Reason) bool {
		return r.Rule == ledger.RuleUnrevoked && !r.OK
	})
}

// imageName is what a person would call an image.
func (collector *Collector) imageName(ctx context.Context, ih metainfo.Infohash, root digest.Digest) string {
	places, err := collector.Store.ReleasesOf(ih.String())
	if err == nil && len(places) > 0 {
		if rec, err := collector.Catalog.RecordAt(ctx, places[0]); err == nil {
			return collector.Catalog.RefOf(rec.Author, rec.Repo, rec.Tag)
		}
	}
	if all, _, err := collector.Catalog.Shares.Of(ih.String()); err == nil && len(all) > 0 {
		return all[0].Name()
	}
	return root.String()
}

// upstreamUnits are the images that were pulled from other registries.
func (collector *Collector) upstreamUnits(s *stock) error {
	byRoot := map[digest.Digest]*unit{}
	err := collector.Store.Upstream().View(func(tx kv.Txn) error {
		for key, b := range tx.Each(mirror.ImageKey, "") {
			a, err := mirror.DecodeAnswer(b)
			if err != nil {
				continue // nothing can be read by it either
			}
			name, _, _ := strings.Cut(key, "@")
			u := byRoot[a.Root.Digest]
			if u == nil {
				u = &unit{root: a.Root.Digest, name: name + "@" + a.Root.Digest.String(), why: fromOthers, used: collector.Seeding.LastTouch(a.Root.Digest, a.Checked)}
				byRoot[a.Root.Digest] = u
			}
			u.names = append(u.names, name)
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	for _, u := range byRoot {
		if collector.Pins.IsPinned(u.root) {
			u.why = pinnedImage
		}
		err := collector.Pins.Reach(u.root, func(d digest.Digest, size int64) {
			u.files = append(u.files, d)
			u.size += size
		})
		if err != nil {
			return err
		}
		s.units = append(s.units, u)
	}
	return nil
}

// looseNeeds are what pins need that are no units, proposals, and the layers that podman has from here.
func (collector *Collector) looseNeeds(s *stock) error {
	roots := map[digest.Digest]bool{}
	for _, p := range collector.Pins.Keeping.Pins.List() {
		roots[p.Digest] = true
	}
	proposed, err := collector.Publish.Proposed()
	if err != nil {
		return err
	}
	for _, p := range proposed {
		roots[p.Root] = true
		s.loose[p.Map] = true
	}
	if s.mounted, err = collector.Seeding.Mounted(); err != nil {
		return err
	}
	for _, d := range s.mounted {
		s.loose[d] = true
	}
	for root := range roots {
		if err := collector.Pins.Reach(root, func(d digest.Digest, _ int64) { s.loose[d] = true }); err != nil {
			return err
		}
	}
	return nil
}

// readmeNeeds are the READMEs and other documents of the images that are here: they go when these do.
func (collector *Collector) readmeNeeds(s *stock) error {
	units := map[digest.Digest][]*unit{}
	for _, u := range s.units {
		units[u.root] = append(units[u.root], u)
	}
	needs, err := collector.Documents.Needs(func(image digest.Digest) bool { return units[image] != nil || s.loose[image] })
	for image, documents := range needs {
		for _, u := range units[image] {
			u.files = append(u.files, documents...)
		}
		for _, d := range documents {
			if units[image] == nil {
				s.loose[d] = true
			}
		}
	}
	return err
}
