//go:build e2e

package stress

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

func freeBytes(t *testing.T, dir string) uint64 {
	t.Helper()
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		t.Fatal(err)
	}
	return s.Bavail * uint64(s.Bsize)
}

// A fetch that fills the disk fails with a clear error and no damage, and resumes once there is space.
//
// The sizes make the disk fill up early, midway, and at the very end, when only database records remain to be written.
func TestDiskFullDuringFetch(t *testing.T) {
	for _, mib := range []int{12, 24, 39, 40} {
		t.Run(fmt.Sprintf("%d MiB", mib), func(t *testing.T) { fillDisk(t, mib) })
	}
}

func fillDisk(t *testing.T, mib int) {
	dir, resize := fixture.SmallDisk(t, mib)
	bin := fixture.Program(t)
	net := testnet.New(t, 1).Start()
	layout := testnet.Image{Seed: 500, Layers: []int64{4 << 20, 12 << 20, 24 << 20, 100 << 10}}.Lay(t)
	pub := net.Node(0).PublishLayout("big:1", layout)

	p := testnet.Run(t, bin, filepath.Join(dir, "home"), "--keep-free", "0", "--bootstrap", net.Node(0).Addr())
	out := filepath.Join(t.TempDir(), "out")
	req := api.FetchRequest{Target: pub.Magnet, Export: "oci:" + out}
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	_, err := p.Fetch(ctx, req, nil)
	if !errors.Is(err, api.ErrNoSpace) {
		t.Fatalf("fetching onto a full disk: %v, want %v", err, api.ErrNoSpace)
	}
	testnet.WholeBlobs(t, p.Home())
	if _, err := p.Status(ctx); err != nil {
		t.Errorf("the node does not answer any more: %v", err)
	}
	// The disk is still full: still an error, no more than that.
	if _, err := p.Fetch(ctx, req, nil); !errors.Is(err, api.ErrNoSpace) {
		t.Errorf("fetching onto a full disk again: %v, want %v", err, api.ErrNoSpace)
	}

	resize(256)
	got, err := p.Fetch(ctx, req, nil)
	if err != nil {
		t.Fatalf("fetching when there is room again: %v", err)
	}
	testnet.SameLayout(t, layout, out)
	testnet.WholeBlobs(t, p.Home())
	if got.BytesFromDisk == 0 {
		t.Error("what had arrived before was fetched again")
	}
	p.Stop()
	if n := inspect(t, p.Home()); n != 1 {
		t.Errorf("the node's own log has %d entries, want 1", n)
	}
}

// TestDiskFullDuringPublish publishes more than the disk holds.
func TestDiskFullDuringPublish(t *testing.T) {
	dir, resize := fixture.SmallDisk(t, 24)
	bin := fixture.Program(t)
	layout := testnet.Image{Seed: 501, Layers: []int64{4 << 20, 40 << 20}}.Lay(t)
	p := testnet.Run(t, bin, filepath.Join(dir, "home"), "--keep-free", "0")
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	req := api.PublishRequest{Source: "oci:" + layout.Dir, As: "me/big:1"}
	if _, err := p.Publish(ctx, req, nil); !errors.Is(err, api.ErrNoSpace) {
		t.Fatalf("publishing onto a full disk: %v, want %v", err, api.ErrNoSpace)
	}
	testnet.WholeBlobs(t, p.Home())
	resize(256)
	pub, err := p.Publish(ctx, req, nil)
	if err != nil {
		t.Fatalf("publishing when there is room again: %v", err)
	}
	if pub.Entry != 1 {
		t.Errorf("the release is entry %d, want 1: the failed one is in the log", pub.Entry)
	}
	p.Stop()
	inspect(t, p.Home())
	if _, err := os.Stat(filepath.Join(p.Home(), "blobs")); err != nil {
		t.Error(err)
	}
}
