package scenarios

import (
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A container starts with a small part of its image. Machines that start at once get most pieces from each other.
func TestEarlyStartTraffic(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size, pieceSize, piecesRead = 32 << 20, 256 << 10, 16 // smaller layers do not start early
		net := onOneLAN(testnet.New(t, 4).Configure(func(_ int, cfg *node.Config) { cfg.Early.Holders = 1 }))
		alice, machines := net.Node(0), net.Nodes()[1:]
		content := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
		tar := fixture.TarOfFiles(t, 1, func(int) (string, []byte) { return "data", content })
		layer := digest.FromBytes(tar.Data).String()
		alice.Publish("app:1", testnet.Image{Blobs: []testnet.Blob{tar}})
		limit := api.LimitsRequest{LimitsChange: api.LimitsChange{Upload: new(int64(1_200_000))}}
		if _, err := fixture.APIOf(alice).SetLimits(t.Context(), limit); err != nil {
			t.Fatal(err)
		}
		readOnAll := func(piece int) {
			var wg sync.WaitGroup
			for _, n := range machines {
				wg.Go(func() {
					if err := fixture.APIOf(n).ReadPiece(t.Context(), api.PieceRequest{Digest: layer, Piece: piece}); err != nil {
						t.Errorf("%s reads piece %d: %v", n, piece, err)
					}
				})
			}
			wg.Wait()
		}

		for _, n := range machines {
			fixture.SetAlias(t, n, alice, "alice")
			mountEarly(t, n, "alice/app/manifests/1", layer)
		}
		readOnAll(0)
		atStart := bytesUploaded(t, alice)
		if atStart == 0 || atStart > size/10 {
			t.Errorf("the seeder sent %d of %d bytes until the first read", atStart, size)
		}
		for i := range piecesRead {
			readOnAll(80 + i)
		}
		seeded, relayed := bytesUploaded(t, alice)-atStart, bytesUploaded(t, machines...)
		if relayed < piecesRead*pieceSize || relayed < seeded {
			t.Errorf("for three times 4 MiB, the seeder sent %d bytes, and the others %d", seeded, relayed)
		}
	})
}

// mountEarly acts as containerd and its snapshotter do for an image with one layer.
func mountEarly(t testing.TB, n *testnet.Node, manifestPath, layer string) {
	t.Helper()
	if _, err := fixture.APIOf(n).SyncMounts(t.Context(), api.MountsReport{Snapshotter: true}); err != nil {
		t.Fatal(err)
	}
	req, err := http.NewRequest(http.MethodHead, "http://"+n.Addresses().Registry+"/v2/"+manifestPath, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("User-Agent", "containerd/2.1.0")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if _, err := fixture.APIOf(n).MountChain(t.Context(), api.ChainRequest{Chain: layer}); err != nil {
		t.Fatalf("mounting after %s for the manifest: %v", res.Status, err)
	}
}

func bytesUploaded(t testing.TB, nodes ...*testnet.Node) (sum int64) {
	t.Helper()
	for _, n := range nodes {
		status, err := fixture.APIOf(n).LimitsStatus(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, class := range status.Classes {
			sum += class.Uploaded
		}
	}
	return sum
}
