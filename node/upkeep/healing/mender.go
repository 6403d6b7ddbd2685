package healing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/store/salvaged"
)

// MenderDeps are the parts of a node that a [Mender] changes.
type MenderDeps struct {
	Store   *store.Store
	Blobs   *blobs.Store
	Ledger  *ledger.Ledger
	Index   searchIndex
	Pushed  pushedImages
	Founder ledger.AuthorID // of the private network, or ""
}

type searchIndex interface {
	Applied() map[ledger.AuthorID]uint64
	Reset() error
}

type pushedImages interface {
	Relink(mayBeLost func(key string) bool) error
}

// Images registers the images of releases.
type Images interface {
	Readopt(ctx context.Context, d digest.Digest, m image.TorrentMap) error
}

// A Mender deals with a loss while the node opens. Its methods do nothing if that is done. After a crash, both run again.
type Mender struct {
	dir  Dir
	lost loss.Loss
	deps MenderDeps

	torrentMaps map[digest.Digest]image.TorrentMap // set by MendRecords
}

// NewMender returns a Mender for the result of [Dir.Loss].
func NewMender(dir Dir, lost loss.Loss, deps MenderDeps) *Mender {
	return &Mender{dir: dir, lost: lost, deps: deps}
}

// MendRecords must run before any service reads the database.
func (m *Mender) MendRecords(ctx context.Context) error {
	if m.lost.Stage == loss.Done {
		return m.resetForeignIndex()
	}
	mendLogs := func() error { return m.mendLogs(ctx) }
	for _, step := range []func() error{m.setGuards, mendLogs, m.relinkPushed, m.closeCache, m.sortDocuments, m.saveDoubts} {
		if err := step(); err != nil {
			return fmt.Errorf("finishing the repair of the database: %w", err)
		}
	}
	return nil
}

// mayLack reports whether a record with one of the prefixes may be missing.
func (m *Mender) mayLack(prefixes ...string) bool {
	return m.lost.IsBehind || m.lost.Touches(prefixes...)
}

// setGuards prevents the steps that cannot be undone: signing, cosigning, leases and deletions.
func (m *Mender) setGuards() error {
	if m.lost.Stage != loss.Found {
		return nil
	}
	err := errors.Join(m.dir.RetireWitness(), dropPartials(m.deps.Blobs))
	if m.lost.IsPureCache {
		return err
	}
	if !m.lost.WasMissing { // a log that starts again has its own guard
		err = errors.Join(err, authorkeys.In(m.dir.home).MarkRestored())
	}
	switch keeper := keeperstate.In(m.dir.home); {
	case m.lost.IsBehind:
		err = errors.Join(err, keeper.MarkRestored())
	case m.lost.Touches(recordkind.LogHead):
		err = errors.Join(err, keeper.MarkShortened())
	}
	if m.mayLack(recordkind.LocalImage, recordkind.Ledger, recordkind.Registry, recordkind.Sharing,
		recordkind.Storage, recordkind.Upstream) {
		err = errors.Join(err, m.dir.KeepAllContent(m.deps.Blobs))
	}
	return err
}

func (m *Mender) relinkPushed() error {
	if !m.lost.Touches(recordkind.Registry) {
		return nil
	}
	return m.deps.Pushed.Relink(func(key string) bool { return m.lost.MayHave(recordkind.Registry + key) })
}

// Finish registers the images whose records were lost, and reports the loss. It must run before garbage collection.
func (m *Mender) Finish(ctx context.Context, images Images) error {
	if m.lost.Stage == loss.Done {
		return nil
	}
	if err := m.readoptImages(ctx, images); err != nil {
		return fmt.Errorf("registering images after the repair of the database: %w", err)
	}
	if m.lost.Stage == loss.Found {
		lines, err := Describe(m.lost, m.deps.Store)
		if err != nil {
			return err
		}
		m.dir.report(summarize(m.lost, lines))
	}
	m.lost.Stage, m.torrentMaps = loss.Done, nil
	return m.lost.Write(m.dir.path("db"))
}

// readoptImages registers the images of the stored torrent maps. A pure cache lists the files of those that stay without
// a record or a release, because they may be the last copies.
func (m *Mender) readoptImages(ctx context.Context, images Images) error {
	isHeld, err := m.heldImages()
	if err != nil {
		return err
	}
	maps.DeleteFunc(m.torrentMaps, func(_ digest.Digest, t image.TorrentMap) bool { // removed before the damage
		return !isHeld[t.Infohash] && !m.lost.MayHave(recordkind.LocalImage+t.Infohash) &&
			!m.mayLack(recordkind.PlatformSubset+t.Infohash)
	})
	for d, t := range m.torrentMaps {
		if err := images.Readopt(ctx, d, t); err != nil {
			m.dir.log.Warn("cannot register an image again; dockchain fetch does it", "digest", t.Image.Digest, "err", err)
		}
	}
	if isHeld, err = m.heldImages(); err != nil {
		return err
	}
	incomplete, err := salvaged.In(m.deps.Store.Storage()).All()
	var unclaimed []digest.Digest
	for d, t := range m.torrentMaps {
		releases, _ := m.deps.Store.ReleasesOf(t.Infohash) // in doubt, the files stay
		isWhole := func(at store.ReleaseAt) bool { return incomplete[at.Author] == salvaged.Log{} }
		if !isHeld[t.Infohash] || !slices.ContainsFunc(releases, isWhole) {
			unclaimed = append(append(unclaimed, d), blobsOf(t)...)
		}
	}
	return errors.Join(err, m.dir.addUnclaimed(unclaimed))
}

func (m *Mender) heldImages() (map[string]bool, error) {
	all, err := m.deps.Store.AllHeld()
	infohashes := map[string]bool{}
	for _, h := range all {
		infohashes[h.Infohash] = true
	}
	return infohashes, err
}

func blobsOf(t image.TorrentMap) (all []digest.Digest) {
	for _, b := range t.Blobs {
		all = append(all, b.Digest)
	}
	return all
}
