package scenarios

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// layerFile is the file of the largest blob that a node has.
func layerFile(t testing.TB, n *testnet.Node) (path string) {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(n.Home(), "blobs", "sha256", "*"))
	if err != nil {
		t.Fatal(err)
	}
	most := int64(0)
	for _, p := range all {
		if info, err := os.Stat(p); err == nil && info.Size() > most {
			path, most = p, info.Size()
		}
	}
	return path
}

// Fetching an image again downloads only its lost or corrupt parts.
func TestDamagedLayerIsFetchedAgain(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		nodes := testnet.New(t, 2).Start().Connect()
		alice, bob := nodes.Node(0), nodes.Node(1)
		image := alice.Publish("app:1", fixture.VersionedImage(t, 81, -1))
		bob.Fetch(image.Magnet)
		layer := layerFile(t, bob)
		if err := errors.Join(os.Chmod(layer, 0o600), overwrite(layer, 4_000_000, 1000)); err != nil {
			t.Fatal(err)
		}
		archive := "docker-archive:" + filepath.Join(t.TempDir(), "app.tar")
		if _, err := bob.TryFetch(image.Magnet, archive); !errors.Is(err, api.ErrDamaged) {
			t.Fatalf("a damaged image is exported with %v", err)
		}
		if got := bob.FetchTo(image.Magnet, archive); got.BytesFromPeers == 0 || got.BytesFromPeers > 2_000_000 {
			t.Errorf("%d bytes came for 1000 damaged ones", got.BytesFromPeers)
		}
		if err := os.Remove(layer); err != nil {
			t.Fatal(err)
		}
		if got := bob.FetchTo(image.Magnet, archive); got.BytesFromPeers < 8_000_000 {
			t.Errorf("%d bytes came for a layer that was lost", got.BytesFromPeers)
		}
	})
}

func overwrite(path string, at int64, n int) error {
	if err := os.Chmod(path, 0o600); err != nil { // blobs are read-only
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(make([]byte, n), at)
	return errors.Join(err, f.Close())
}

// The intact blobs of a node's own damaged release are kept even if no peer has the rest. Publishing it again repairs
// it.
func TestRestOfOwnImageStays(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		l := testnet.Image{Seed: 83, Layers: []int64{300_000, 100_000}}.Lay(t)
		p := n.PublishLayout("app:1", l)
		if err := os.Remove(layerFile(t, n)); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Primary().Fetch(t.Context(), api.FetchRequest{Target: p.Magnet}, nil); err == nil {
			t.Fatal("a layer came that nobody has")
		}
		fixture.Collect(t, n, -1)
		if got := layersOn(n, l); got != len(l.Blobs)-1 {
			t.Errorf("%d files are left of %d, one of which was lost", got, len(l.Blobs))
		}
		n.PublishLayout("app:1", l)
		if fixture.Collect(t, n, 0); layersOn(n, l) != len(l.Blobs) || !fixture.Holds(t, n, p) {
			t.Error("published again, it is not here whole")
		}
	})
}
