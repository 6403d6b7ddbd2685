//go:build long

package scenarios

import (
	"bytes"
	"compress/gzip"
	"math/rand/v2"
	"net/http"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// newGzipLayer returns a layer whose tar has 192 pieces and a short one.
func newGzipLayer(t *testing.T) testnet.Blob {
	content := make([]byte, 48<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	for at := 1 << 15; at < len(content); at += 512 {
		copy(content[at:at+128], content[at-20_000:]) // so that inflating needs the windows
	}
	tar := fixture.TarOfFiles(t, 1, func(int) (string, []byte) { return "data", content }).Data
	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, 7) // into memory, at a valid level
	_, _ = z.Write(tar)
	_ = z.Close()
	return testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: packed.Bytes(), DiffID: digest.FromBytes(tar)}
}

// Early reads of a release are part of the swarm's download, both before it begins and while it is paused.
func TestEarlyStartOfReleaseDownloadsOnce(t *testing.T) {
	blob := newGzipLayer(t)
	sim.Run(t, func(t *sim.T) {
		net := onOneLAN(testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) { cfg.Early.Holders = 1 }))
		alice, n := net.Node(0), net.Node(1)
		alice.Publish("app:1", testnet.Image{Blobs: []testnet.Blob{blob}})
		limit := api.LimitsRequest{LimitsChange: api.LimitsChange{Upload: new(int64(4 << 20))}}
		if _, err := fixture.APIOf(alice).SetLimits(t.Context(), limit); err != nil {
			t.Fatal(err)
		}
		fixture.SetAlias(t, n, alice, "alice")
		mountEarly(t, n, "alice/app/manifests/1", blob.DiffID.String())
		copies := func() float64 { return float64(bytesUploaded(t, alice)) / float64(len(blob.Data)) }
		read := func(from, to int) {
			for piece := from; piece < to; piece++ {
				err := fixture.APIOf(n).ReadPiece(t.Context(), api.PieceRequest{Digest: blob.DiffID.String(), Piece: piece})
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		read(150, 193)
		testnet.Await(t, "the swarm to bring a part", func() bool { return copies() > 0.5 })
		read(0, 90)
		testnet.Await(t, "the blob", func() bool { return fixture.NewPuller(t, n).Has(digest.FromBytes(blob.Data)) })
		if got := copies(); got < 1 || got > 1.15 {
			t.Errorf("the seeder sent %.2f copies", got)
		}
	})
}

// Early reads of a private gzip layer are part of its download. The node then serves the next one without indexing it.
func TestEarlyStartDownloadsOnce(t *testing.T) {
	blob := newGzipLayer(t)
	sim.Run(t, func(t *sim.T) { testOneDownload(t, blob) })
}

func testOneDownload(t testing.TB, blob testnet.Blob) {
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	l, layer := testnet.Image{Blobs: []testnet.Blob{blob}}.Lay(t), digest.FromBytes(blob.Data)
	o, nodes := fixture.NewOrigin(t), newRelayingSite(t, 3, func(cfg *node.Config) { cfg.Early.Site = true })
	o.Push(l, "1")
	tokens := o.RequireTokens()
	mirrorClient{nodes[0], o, "Bearer " + tokens.Issue()}.wantImage(l)
	for i, n := range nodes[1:] {
		check(fixture.APIOf(n).SyncMounts(t.Context(), api.MountsReport{Snapshotter: true}))
		c := mirrorClient{n, o, "Bearer " + tokens.Issue()}
		_, manifest, err := c.do(http.MethodGet, c.url("manifests/1"))
		check(manifest, err)
		check(fixture.APIOf(n).MountChain(t.Context(), api.ChainRequest{Chain: blob.DiffID.String()}))
		began := time.Now()
		for piece := 50; piece < 180; piece += 9 {
			check(nil, fixture.APIOf(n).ReadPiece(t.Context(), api.PieceRequest{Digest: blob.DiffID.String(), Piece: piece}))
		}
		if took := time.Since(began); took > 2*time.Second || fixture.NewPuller(t, n).Has(layer) {
			t.Errorf("%s: the reads took %s, or waited for the whole layer", n, took)
		}
		mirrorClient{n, o, ""}.wantNothing(l)
		testnet.Await(t, "the blob", func() bool {
			check(fixture.APIOf(n).SyncMounts(t.Context(), api.MountsReport{Snapshotter: true, Verdicts: map[string]string{}}))
			return fixture.NewPuller(t, n).Has(layer)
		})
		if copies := float64(bytesUploaded(t, nodes[i])) / float64(len(blob.Data)); copies < 1 || copies > 1.15 {
			t.Errorf("%s sent %.2f copies", nodes[i], copies)
		}
		nodes[i].Stop()
		check(nil, fixture.APIOf(n).ReadPiece(t.Context(), api.PieceRequest{Digest: blob.DiffID.String(), Piece: 20}))
		if fixture.NewPuller(t, n).Has(blob.DiffID) {
			t.Errorf("%s has inflated the layer for a read while the verdict was due", n)
		}
		testnet.Await(t, "the holder's index to be adopted", func() bool {
			saved, ok := n.Primary().Tars.SavedTar(layer)
			return ok && len(saved.Adopted) > 0
		})
		mirrorClient{n, o, ""}.wantNothing(l)
	}
}
