//go:build e2e

package stress

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// On a full disk an image can be removed, and there is room for another.
func TestRemoveOnAFullDisk(t *testing.T) {
	dir, _ := fixture.SmallDisk(t, 60)
	net := testnet.New(t, 1).Start()
	first := net.Node(0).Publish("first:1", testnet.Image{Seed: 908, Layers: []int64{14 << 20}})
	second := net.Node(0).Publish("second:1", testnet.Image{Seed: 909, Layers: []int64{5 << 20}})
	p := testnet.Run(t, fixture.Program(t), filepath.Join(dir, "home"), "--keep-free", "0", "--bootstrap", net.Node(0).Addr())
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	if _, err := p.Fetch(ctx, api.FetchRequest{Target: first.Magnet, Timeout: testnet.Patience}, nil); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "others"), make([]byte, 60<<20), 0o600); err == nil {
		t.Fatal("the disk is not full")
	}
	if got, err := p.Remove(ctx, api.RemoveRequest{Image: first.Digest}); err != nil || got.Freed < 14<<20 {
		t.Fatalf("removing from a full disk: %+v (%v)", got, err)
	}
	if _, err := p.Fetch(ctx, api.FetchRequest{Target: second.Magnet, Timeout: testnet.Patience}, nil); err != nil {
		t.Errorf("fetching when there is room again: %v", err)
	}
	p.Stop()
}
