//go:build e2e

package stress

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// TestTwoGiBLayer transfers a 2 GiB layer, which is too slow for the ordinary tests of image shapes.
func TestTwoGiBLayer(t *testing.T) {
	size := uint64(2 << 30)
	if !testenv.Nightly() {
		size = 128 << 20
	}
	if free := freeBytes(t, os.TempDir()); free < 6*size {
		t.Fatalf("this test needs %d MiB of free disk space, and has %d", 6*size>>20, free>>20)
	}
	net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
	layout := testnet.Image{Seed: 430, Layers: []int64{int64(size)}}.Lay(t)
	pub := net.Node(0).PublishLayout("big:1", layout)
	out := filepath.Join(t.TempDir(), "out")
	got := net.Node(1).FetchTo(testnet.BareMagnet(t, pub.Magnet), "oci:"+out)
	testnet.SameLayout(t, layout, out)
	t.Logf("%d bytes in %.1f s", got.BytesFromPeers, got.Seconds)
}
