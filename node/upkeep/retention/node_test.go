package retention

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upkeep/donation"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	me ledger.AuthorID = "me"

	registryHost = "registry.example"
	upstreamTag  = registryHost + "/org/app:1"
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	emptyConfig  = "{}"

	// imageSize is the size of a fakeImage's layer. Its other blobs add less than a twentieth.
	imageSize = 10_000
)

// A testNode runs the package's real services on a real blob store, with fakes for everything else.
// Change its images and errors only while no service runs in the background.
type testNode struct {
	t                 *testing.T
	alice             *authortest.Author
	blobs             *blobs.Store
	inventory         *seed.Inventory
	records, upstream kv.Mem
	images            []*fakeImage // all that exist anywhere, oldest first
	registryErr       error        // the other registry's answer to tag checks
	tagChecks         atomic.Int64
	busy              atomic.Bool // a client is pulling
	paused            atomic.Bool
	fetcher           *fakeFetcher
	seekableCopies    map[digest.Digest]digest.Digest

	fetches *Fetches
	loads   *Loads
	pinner  *Pinner
	donor   *donation.Donor
	gc      *Collector
}

// runNode runs a parallel subtest in a synctest bubble.
func runNode(t *testing.T, name string, cfg StorageConfig, test func(*testing.T, *testNode)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) { test(t, newTestNode(t, cfg)) })
	})
}

func newTestNode(t *testing.T, cfg StorageConfig) *testNode {
	n := &testNode{t: t, alice: authortest.NewAuthor(t), inventory: seed.NewInventory()}
	n.fetcher = &fakeFetcher{n: n}
	var err error
	n.blobs, err = blobs.Open(t.TempDir())
	n.check(err)
	n.restart(cfg)
	return n
}

// restart replaces the services by new ones that read the saved records.
func (n *testNode) restart(cfg StorageConfig) {
	cfg.KeepFree = -1 // ignore how full the real disk is
	log := slog.New(slog.NewTextHandler(n.t.Output(), nil))
	cat, seeder, net, mir := fakeCatalog{n: n}, fakeSeeder{n: n}, fakeNet{n: n}, fakeMirror{n: n}
	db, policy, registry := fakeStore{n}, fakePolicy{n}, fakeRegistry{n}
	state, err := OpenPinState(cfg, &n.records)
	n.check(err)
	n.fetches, err = NewFetches(FetchesDeps{
		Records: &n.records, Net: net, Pause: n.paused.Load, Catalog: cat, Pulls: n.fetcher,
	}, log)
	n.check(err)
	n.loads, err = NewLoads(LoadsDeps{
		Net:     offline.Network{},
		Records: &n.records, Blobs: n.blobs, Clients: registry, Catalog: cat,
		Content: seeder, Approver: policy,
		PinState: state, IsRegistry: func(host string) bool { return host == ownRegistry },
	}, log)
	n.check(err)
	layers := contentstore.NewOverlay("", n.blobs, nil, nil)
	origins, err := access.LoadOrigins(&n.upstream, false)
	n.check(err)
	var changes memo.Counter
	changing := func() memo.Version { // the fakes do not count their writes
		changes.Add()
		return changes.Version()
	}
	cached := listing.New(listing.Deps{
		Version: changing,
		Records: &n.upstream, Layers: layers, Origins: origins,
		Content: seeder, Gates: seeder, LocalImages: seeder, IsPinned: state.IsPinned,
		IsRestricted: func(upstream.Ref) bool { return false },
		BlockOf:      func(string, digest.Digest) *api.Block { return nil },
	})
	n.pinner, err = NewPinner(PinnerDeps{
		Swarm: offline.Swarm{},
		Store: db, Documents: db,
		Cache:   cached,
		Layers:  layers,
		Records: &n.records, Upstream: &n.upstream, Blobs: n.blobs, Ledger: n.alice.Ledger, Net: net, Peers: net,
		Pause: n.paused.Load, Catalog: cat, Shares: cat, Fetcher: cat,
		Content: seeder, LocalImages: seeder, Seeder: seeder, Inventory: n.inventory,
		Puller: mir, Tags: mir, Pulls: n.fetcher, PinState: state, Loads: n.loads, Revocations: policy.Revocations,
	}, log)
	n.check(err)
	n.openDonor()
	n.gc = NewCollector(CollectorDeps{
		Version: changing,
		Net:     offline.Network{},
		Swarm:   offline.Swarm{},
		Me:      me, Store: db, Documents: db, Publisher: db, Upstream: &n.upstream, Blobs: n.blobs, Layers: layers,
		LocalRegistry: registry, Clients: registry, Validator: policy, Catalog: cat, Shares: cat,
		Content: seeder, LocalImages: seeder, Tars: seeder, Seeder: seeder,
		Inventory: n.inventory, Pulled: mir, Puller: mir, Sharer: mir, Reads: transfers.NewReadLog(time.Now),
		PinState: state, Fetches: n.fetches, Pinner: n.pinner, Donor: n.donor, Cache: cached,
	}, log)
}

// openDonor replaces the Donor by one that reads the saved records.
func (n *testNode) openDonor() {
	cfg, cat, policy := n.pinner.deps.PinState.Cfg, fakeCatalog{n: n}, fakePolicy{n}
	var err error
	n.donor, err = donation.New(donation.Config{Capacity: cfg.ShareRoom, Interval: cfg.CheckEvery}, donation.Deps{
		Store: fakeStore{n}, Records: &n.records, Blobs: n.blobs, Net: fakeNet{n: n}, Pause: n.paused.Load,
		Transfers: fakeRegistry{n}, Validator: policy, Approver: policy, Catalog: cat, Shares: cat,
		LocalImages: fakeSeeder{n: n}, Seeder: fakeSeeder{n: n},
		Inventory: n.inventory, Pulls: n.fetcher, Pinner: n.pinner,
	}, n.pinner.log)
	n.check(err)
}

func (fakeSeeder) Origins(context.Context, string, digest.Digest) []access.Origin {
	return []access.Origin{{Source: access.FromRegistry, Scope: access.Public}}
}

func (n *testNode) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// start runs a service until stop is called or the test ends.
func (n *testNode) start(run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(n.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { run(ctx) })
	stop = func() {
		cancel()
		wg.Wait()
	}
	n.t.Cleanup(stop)
	synctest.Wait()
	return stop
}

// keep runs the services that keep the wanted images.
func (n *testNode) keep(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { n.fetches.Run(ctx) })
	n.gc.runReplication(ctx)
	wg.Wait()
}

// runFor runs a service for d.
func (n *testNode) runFor(d time.Duration, run func(context.Context)) {
	stop := n.start(run)
	advance(d)
	stop()
}

// advance moves the fake clock and waits until all goroutines are blocked.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// release makes a new image available under name, without storing it.
func (n *testNode) release(name string) *fakeImage {
	return n.releaseLayer(name, bytes.Repeat([]byte{byte(len(n.images))}, imageSize))
}

func (n *testNode) releaseLayer(name string, layer []byte) *fakeImage {
	return n.releaseSized(name, layer, imageSize)
}

// releaseSized is releaseLayer for a release that claims to have size bytes.
func (n *testNode) releaseSized(name string, layer []byte, size int64) *fakeImage {
	img := &fakeImage{name: name, infohash: metainfo.Infohash{1, byte(len(n.images))}, layer: layer}
	img.manifest = fmt.Appendf(nil, `{"schemaVersion":2,"mediaType":%q,"annotations":{"name":%q},
		"config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":%q,"size":2},
		"layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":%q,"size":%d}]}`,
		manifestType, name, digest.FromString(emptyConfig), digest.FromBytes(layer), len(layer))
	img.Index, img.Size = uint64(len(n.images)), size
	img.Digest, img.Infohash = digest.FromBytes(img.manifest), img.infohash.String()
	if t, err := (fakeCatalog{n: n}).ParseTarget(name); err == nil {
		img.Author, img.Repo, img.Tag = t.Author, t.Ref.Repo, t.Ref.Tag
	}
	if img.Author == n.alice.ID {
		_, err := ledgertest.AppendRelease(n.t.Context(), n.alice.Ledger, img.Author, n.alice.Key, ledger.Release{
			Repo: img.Repo, Tag: img.Tag, Infohash: img.Infohash, Size: img.Size, Layers: 1, Created: time.Now(),
			Image:    ledger.Descriptor{MediaType: manifestType, Digest: img.Digest, Size: 100},
			Torrents: ledger.Descriptor{MediaType: "application/vnd.dockchain.torrents.v1+json", Digest: img.Digest, Size: 100},
		}.Fit())
		n.check(err)
	}
	n.images = append(n.images, img)
	return img
}

// find returns the newest image with this name, digest, infohash or magnet link, or else a zero image.
func (n *testNode) find(key string) *fakeImage {
	for _, img := range slices.Backward(n.images) {
		if key == img.name || key == img.Digest.String() || strings.Contains(key, img.Infohash) {
			return img
		}
	}
	return &fakeImage{}
}

// add releases an image and stores it.
func (n *testNode) add(name string) *fakeImage {
	img := n.release(name)
	n.check(n.store(n.t.Context(), img))
	return img
}

// store writes the blobs and records that a fetch or a pull of img leaves.
func (n *testNode) store(ctx context.Context, img *fakeImage) error {
	defer n.blobs.NewLease().Add(img.blobs()...).Release()
	m := image.TorrentMap{Size: img.Size}
	for _, b := range [][]byte{img.layer, []byte(emptyConfig), img.manifest} {
		if err := n.putBlob(ctx, b); err != nil {
			return err
		}
		m.Blobs = append(m.Blobs, image.TorrentBlob{Digest: digest.FromBytes(b), Size: int64(len(b))})
	}
	if img.Author != "" || img.sharers != nil {
		rec := store.Held{Infohash: img.Infohash, Root: img.root(), Map: img.Digest, Added: time.Now()}
		n.inventory.Add(img.infohash, &seed.LocalImage{Record: rec, Map: m})
		return nil
	}
	repo, _, _ := strings.Cut(img.name, ":")
	rec := peers.Encode(pulled.TagRecord{Root: img.root(), Checked: time.Now()})
	return n.upstream.Update(func(tx kv.Txn) error {
		imageKey := pulled.ImageKey + repo + "@" + img.Digest.String()
		return errors.Join(tx.Set(pulled.TagKey+img.name, rec), tx.Set(imageKey, rec))
	})
}

// putBlob stores a blob and dates its file by the fake clock.
func (n *testNode) putBlob(ctx context.Context, b []byte) error {
	d := digest.FromBytes(b)
	if err := n.blobs.Put(ctx, d, int64(len(b)), bytes.NewReader(b)); err != nil {
		return err
	}
	return os.Chtimes(n.blobs.Path(d), time.Now(), time.Now())
}

func (n *testNode) hasLayer(img *fakeImage) bool {
	_, err := n.blobs.Stat(digest.FromBytes(img.layer))
	return err == nil
}

func (n *testNode) isSeeded(img *fakeImage) bool {
	_, ok := n.inventory.Get(img.infohash)
	return ok
}

func (n *testNode) isPinned(img *fakeImage) bool { return n.pinner.deps.PinState.IsPinned(img.Digest) }

// which returns the positions, in order of release, of the images that match.
func (n *testNode) which(match func(*fakeImage) bool) (positions []int) {
	for i, img := range n.images {
		if match(img) {
			positions = append(positions, i)
		}
	}
	return positions
}

func (n *testNode) pin(req api.PinRequest) {
	n.t.Helper()
	_, err := n.pinner.Pin(n.t.Context(), req, nil)
	n.check(err)
}

func (n *testNode) collect(req api.CollectRequest) api.Collected {
	n.t.Helper()
	res, err := n.gc.Collect(n.t.Context(), req, nil)
	n.check(err)
	return res
}

// A condition puts an image or its node into some state. Test tables list them.
type condition func(*testNode, *fakeImage)

func plain(*testNode, *fakeImage)          {}
func pinned(n *testNode, img *fakeImage)   { n.pin(api.PinRequest{Target: img.name}) }
func followed(n *testNode, img *fakeImage) { n.pin(api.PinRequest{Target: img.name, Follow: true}) }
func donated(n *testNode, img *fakeImage) {
	record := fmt.Appendf(nil, `{"size":%d}`, img.Size)
	n.check(n.records.Update(func(tx kv.Txn) error { return tx.Set("spare/"+img.Infohash, record) }))
	n.openDonor()
	n.gc.deps.Donor = n.donor
}
func shared(_ *testNode, img *fakeImage)      { img.shared = true }
func pushed(_ *testNode, img *fakeImage)      { img.pushed = true }
func mounted(_ *testNode, img *fakeImage)     { img.mounted = true }
func pulling(_ *testNode, img *fakeImage)     { img.pulling = true }
func leased(n *testNode, img *fakeImage)      { n.blobs.NewLease().AddImage(img.Digest) }
func removed(_ *testNode, img *fakeImage)     { img.removed = true }
func untrusted(_ *testNode, img *fakeImage)   { img.untrusted = true }
func revoked(_ *testNode, img *fakeImage)     { img.rejection = rejectedBy(ledger.RuleUnrevoked) }
func unwitnessed(_ *testNode, img *fakeImage) { img.rejection = rejectedBy(ledger.RuleWitnessed) }
func busy(n *testNode, _ *fakeImage)          { n.busy.Store(true) }
func paused(n *testNode, _ *fakeImage)        { n.paused.Store(true) }

func unfollowed(n *testNode, _ *fakeImage) { n.check(n.pinner.Unpin(n.t.Context(), "alice/app")) }

func rejectedBy(rule string) error {
	return &api.RejectedError{Verdict: ledger.Verdict{Reasons: []ledger.Reason{{Rule: rule}}}}
}

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s = %v, want %v", what, got, want)
	}
}

func expectError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("error = %v, want %v", got, want)
	}
}
