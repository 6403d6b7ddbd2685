package lazypull

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const pieceSize = 256 << 10

// A testLayer is a layer of three pieces, with the metadata that its author signs.
type testLayer struct{ blob, tar, info, index []byte }

func newTestLayer(t *testing.T, file string) testLayer {
	return layerWith(t, file, bytes.Repeat([]byte{'x'}, 2*pieceSize))
}

func layerWith(t *testing.T, file string, content []byte) testLayer {
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	must(t, w.WriteHeader(&tar.Header{Name: file, Mode: 0o644, Size: int64(len(content))}))
	_, err := w.Write(content)
	must(t, err)
	must(t, w.Close())
	l, size := testLayer{blob: buf.Bytes(), tar: buf.Bytes()}, int64(buf.Len())
	l.info, _, err = metainfo.BuildLayer(t.Context(), l.diffID().Encoded(), size, bytes.NewReader(l.tar), nil)
	must(t, err)
	l.index, err = layerindex.Build(t.Context(), bytes.NewReader(l.tar), size)
	must(t, err)
	return l
}

func (l testLayer) diffID() digest.Digest { return digest.FromBytes(l.tar) }
func (l testLayer) infohash() string      { return metainfo.InfohashOf(l.info).String() }

func gzipped(t *testing.T, b []byte) []byte {
	var buf bytes.Buffer
	w := gzip.NewWriter(&buf)
	_, err := w.Write(b)
	must(t, err)
	must(t, w.Close())
	return buf.Bytes()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// advance moves the fake clock and lets all nodes settle.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// A fixture is an in-memory network in which every author has released the same one-layer image. By default the
// image starts early. Set the fields before adding nodes.
type fixture struct {
	t           *testing.T
	cfg         Config
	layer       testLayer
	size        int64 // as stated in the release
	holders     int
	unsigned    bool // the author signed no index
	unproven    bool // the release does not show that its author has the stored layer
	aliases     []string
	trusted     bool
	needsOthers bool // the user's rules need further signatures
	thirdParty  bool
	paused      bool
	mountError  string
	arch        string
	client      Client
	accessError error // from the registry
	relays      bool  // members may get the pieces of arriving layers
	strangers   bool  // holders do not take the others for members

	others     []testLayer     // for images with several layers
	inRegistry []digest.Digest // blobs whose downloads succeed at once
	download   []byte          // what ranges of the layer's download are read from
	withheld   digest.Digest   // a blob that the client may not read once it is stored

	mu    sync.Mutex
	nodes []*testNode // holders first
}

// layerOf returns the layer whose blob or tar has digest d.
func (f *fixture) layerOf(d digest.Digest) testLayer {
	for _, l := range f.others {
		if d == l.diffID() || d == digest.FromBytes(l.blob) {
			return l
		}
	}
	return f.layer
}

// runCase runs a subtest with a new fixture and a fake clock.
func runCase(t *testing.T, name string, test func(*testing.T, *fixture)) {
	t.Run(name, func(t *testing.T) {
		// The shared zstd codecs create channels on first use, which must not belong to a synctest bubble.
		_, err := decompressor().DecodeAll(compressor().EncodeAll([]byte("x"), nil), make([]byte, 0, 1))
		must(t, err)
		layer := newTestLayer(t, "app")
		synctest.Test(t, func(t *testing.T) {
			test(t, &fixture{t: t, layer: layer, size: documents.MinIndexedSize, holders: 2, aliases: []string{"friend"}})
		})
	})
}

// A testNode is a Starter with fake dependencies and a fake mount service.
type testNode struct {
	f         *fixture
	id        peer.ID
	key       crypto.PrivKey
	store     kv.Mem
	blobs     *blobs.Store
	dir       string
	starter   *Starter
	stop      func()
	holder    bool
	fetcher   fakeFetcher
	noService bool

	offline, banned atomic.Bool
	runsContainer   atomic.Bool
	piecesSent      atomic.Int64 // verified pieces that other nodes received from this one
}

// start adds the holders, and returns a node that does not have the layer.
func (f *fixture) start() *testNode {
	for range f.holders {
		n := f.addNode()
		n.holder = true
		n.put(image.MediaTypeDockerLayer, f.layer.blob)
	}
	return f.addNode()
}

func (f *fixture) addNode() *testNode {
	store, err := blobs.Open(f.t.TempDir())
	must(f.t, err)
	key, _, err := crypto.GenerateEd25519Key(nil)
	must(f.t, err)
	id, err := peer.IDFromPrivateKey(key)
	must(f.t, err)
	n := &testNode{f: f, id: id, key: key, blobs: store, dir: f.t.TempDir(), stop: func() {}, fetcher: make(fakeFetcher)}
	n.restart()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.nodes = append(f.nodes, n)
	return n
}

func (n *testNode) restart() {
	n.stop()
	f := n.f
	s, err := New(f.cfg, Deps{
		Store:        &n.store,
		Blobs:        n.blobs,
		Swarm:        fakeNetwork{f, n.id},
		Pause:        func() bool { return f.paused },
		Peers:        fakeNetwork{f, n.id},
		ReadPriority: new(transfers.ReadPriority),
		BlobLock:     new(transfers.KeyedMutex),
		Catalog:      fakeCatalog{f},
		Content:      fakeSeeder{n},
		Gates:        fakeSeeder{n},
		Seeder:       fakeSeeder{n},
		Indexer:      fakeSeeder{n},
		Documents:    fakeCatalog{f},
		Pulls:        n.fetcher,
		Approver:     fakeCatalog{f},
		Upstream:     fakeUpstream{fakeNetwork{f, n.id}, n.fetcher},
		Site:         fakeUpstream{fakeNetwork{f, n.id}, n.fetcher},
		Key:          n.key,
		Previewed:    fakeCatalog{f}.previewed,
		Aliases:      func(ledger.AuthorID) ([]string, error) { return f.aliases, nil },
		IsThirdParty: func(string) bool { return f.thirdParty },
		Discard:      n.discard,
		LoopFiles:    n.loopFiles,
	}, slog.New(slog.NewTextHandler(f.t.Output(), nil)))
	must(f.t, err)
	s.minMissing = 1
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	n.starter, n.stop = s, func() { cancel(); wg.Wait(); synctest.Wait() }
	f.t.Cleanup(n.stop)
	wg.Go(func() { s.Run(ctx) })
	if !n.noService {
		wg.Go(func() { n.runMountService(ctx) })
	}
	synctest.Wait()
}

// runMountService acknowledges each plan.
func (n *testNode) runMountService(ctx context.Context) {
	report := api.MountsReport{Dir: n.dir, Snapshotter: true}
	for ctx.Err() == nil {
		plan, err := n.starter.SyncMounts(ctx, report)
		if err != nil {
			return
		}
		report.Version, report.Mounts = plan.Version, nil
		for _, m := range plan.Mounts {
			state := api.MountState{ID: m.ID, Offered: m.Offered, State: api.MountEarly, Why: n.f.mountError}
			if state.Why != "" {
				state.State = api.MountFailed
			} else if m.Whole {
				state.State = api.MountWhole
			}
			report.Mounts = append(report.Mounts, state)
		}
	}
}

// report sends an extra report on behalf of the mount service.
func (n *testNode) report(r api.MountsReport) api.MountsPlan {
	r.Dir = n.dir
	plan, err := n.starter.SyncMounts(n.f.t.Context(), r)
	must(n.f.t, err)
	return plan
}

func (n *testNode) put(mediaType string, b []byte) image.Descriptor {
	d, err := fakeSeeder{n}.CacheBytes(n.f.t.Context(), b)
	must(n.f.t, err)
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b))}
}

// pull requests the manifest of AUTHOR/REPO, as podman does.
func (n *testNode) pull(name string) error { return n.pullLayers(name, n.f.layer) }

func (n *testNode) pullLayers(name string, layers ...testLayer) error {
	var diffIDs []digest.Digest
	var all []image.Descriptor
	for _, l := range layers {
		blob := image.Descriptor{MediaType: image.MediaTypeDockerLayer, Digest: digest.FromBytes(l.blob), Size: int64(len(l.blob))}
		diffIDs, all = append(diffIDs, l.diffID()), append(all, blob)
	}
	config := fmt.Appendf(nil, `{"author":%q,"architecture":%q,"rootfs":{"diff_ids":%s}}`, name, n.f.arch, peers.Encode(diffIDs))
	manifest := peers.Encode(map[string]any{
		"schemaVersion": 2,
		"mediaType":     image.MediaTypeDockerManifest,
		"config":        n.put(image.MediaTypeDockerConfig, config),
		"layers":        all,
	})
	defer synctest.Wait()
	return n.starter.Prepare(WithClient(n.f.t.Context(), n.f.client), access.As(access.Local), name, n.put(image.MediaTypeDockerManifest, manifest))
}

// startEarly pulls alice/app, and checks that its layer is mounted.
func (n *testNode) startEarly() *testNode {
	n.f.t.Helper()
	must(n.f.t, n.pull("alice/app"))
	if got := n.status(); got.State != api.MountEarly {
		n.f.t.Fatalf("layer = %+v, want it mounted early; fetches: %+v", got, n.starter.Fetches())
	}
	return n
}

// status returns the layer's status, which is zero if it is not mounted.
func (n *testNode) status() api.MountStatus {
	all, err := n.starter.Mounts(n.f.t.Context())
	must(n.f.t, err)
	if len(all.Layers) == 0 {
		return api.MountStatus{}
	}
	return all.Layers[0]
}

// finishFetch waits for the next attempt to fetch the image, and ends it with err.
func (n *testNode) finishFetch(err error) {
	if err == nil {
		n.put(image.MediaTypeDockerLayer, n.f.layer.blob)
	}
	select {
	case n.fetcher <- err:
	case <-time.After(time.Hour):
		n.f.t.Error("the node does not fetch the image")
	}
}

func (n *testNode) read(piece int) error {
	return n.starter.ReadPiece(n.f.t.Context(), api.PieceRequest{Digest: n.f.layer.diffID().String(), Piece: piece})
}

// piecesFile returns where the mount service looks for pieces of the only layer.
func (n *testNode) piecesFile() string {
	n.starter.mu.Lock()
	ids := slices.Collect(maps.Keys(n.starter.layers))
	n.starter.mu.Unlock()
	src, err := n.starter.MountSource(n.f.t.Context(), ids[0])
	must(n.f.t, err)
	return src.Partial
}

// hasPiece reports whether the partial file contains the right bytes for a piece.
func (n *testNode) hasPiece(piece int) bool {
	b, err := os.ReadFile(n.piecesFile())
	from, to := piece*pieceSize, (piece+1)*pieceSize
	return err == nil && len(b) >= to && bytes.Equal(b[from:to], n.f.layer.tar[from:to])
}

// corrupt damages piece 1 of a holder's copy of the layer.
func (n *testNode) corrupt() {
	path, b := n.blobs.Path(n.f.layer.diffID()), bytes.Clone(n.f.layer.tar)
	b[pieceSize]++
	must(n.f.t, os.Remove(path))
	must(n.f.t, os.WriteFile(path, b, 0o600))
}
