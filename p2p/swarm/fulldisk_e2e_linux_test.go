//go:build e2e

package swarm

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

func TestDiskFull(t *testing.T) {
	testenv.Root(t)
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		t.Fatal("mounting a small disk: ", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Errorf("unmounting: %v", err)
		}
	})
	tn := newTown(t)
	alice, bob := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 23, 3<<20)
	alice.shelf.put(bl.info, bl.source())
	ballast := filepath.Join(dir, "ballast")
	if err := os.WriteFile(ballast, make([]byte, 2<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	job := bl.job(t, "alice")
	job.Partial = filepath.Join(dir, "partial")
	res, err := bob.Fetch(within(t, patience), job)
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("got %v, want ENOSPC", err)
	}
	if len(res.FromPeers) == 0 {
		t.Error("nothing was kept of what fitted")
	}
	if bob.seen.count("alice", swarmdefs.BadPiece) != 0 {
		t.Error("alice was blamed for the full disk")
	}

	if err := os.Remove(ballast); err != nil {
		t.Fatal(err)
	}
	res, err = bob.Fetch(within(t, patience), job)
	if err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
	if res.Resumed == 0 || res.Resumed+res.FromPeers["alice"] != 3<<20 {
		t.Errorf("%d bytes resumed, %d fetched", res.Resumed, res.FromPeers["alice"])
	}
	bob.Unseed(bl.ih) // lets go of the file system
}
