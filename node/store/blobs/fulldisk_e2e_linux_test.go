//go:build e2e

package blobs

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
)

// smallDisk is a directory on a file system of 1 MiB.
func smallDisk(t *testing.T) string {
	t.Helper()
	testenv.Root(t)
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Fatal("mounting a small disk: ", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// TestDiskFull fills a small file system for real.
func TestDiskFull(t *testing.T) {
	// Not in parallel: a process that another test starts holds our open files for a moment, and with them their room.
	dir := smallDisk(t)
	s, err := Open(filepath.Join(dir, "data"))
	if err != nil {
		t.Fatal(err)
	}
	small, big := content(1, 300<<10), content(2, 900<<10)
	kept, _, err := s.Ingest(t.Context(), digest.SHA256, bytes.NewReader(small))
	if err != nil {
		t.Fatal(err)
	}
	d := digest.SHA512.FromBytes(big)
	if err := s.Put(t.Context(), d, int64(len(big)), bytes.NewReader(big)); !errors.Is(err, api.ErrDiskFull) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Put on a full disk: %v", err)
	}
	if n := checkStore(t, s); n != 1 {
		t.Errorf("%d blobs on the full disk", n)
	}
	if err := s.Delete(kept); err != nil {
		t.Fatal(err)
	}
	if err := s.Put(t.Context(), d, int64(len(big)), bytes.NewReader(big)); err != nil {
		t.Errorf("Put when there is room again: %v", err)
	}
	if !bytes.Equal(mustRead(t, s, d), big) {
		t.Error("content differs")
	}
}

// The store leaves KeepFree bytes of the disk free.
func TestKeepFree(t *testing.T) {
	t.Parallel()
	dir := smallDisk(t)
	s, err := Open(filepath.Join(dir, "data"))
	if err != nil {
		t.Fatal(err)
	}
	s.SetLimits(Limits{KeepFree: 500 << 10}, nil)
	kept := put(t, s, 1, 300<<10)
	data := content(2, 300<<10)
	if err := s.Put(t.Context(), digest.FromBytes(data), -1, bytes.NewReader(data)); !errors.Is(err, api.ErrDiskFull) || errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Put into what is to be left free: %v", err)
	}
	s.SetLimits(Limits{KeepFree: 500 << 10}, func(context.Context, int64) {
		if err := s.Delete(kept); err != nil {
			t.Error(err)
		}
	})
	if err := s.Put(t.Context(), digest.FromBytes(data), -1, bytes.NewReader(data)); err != nil {
		t.Errorf("Put when room can be made: %v", err)
	}
	if u := s.Usage(); u.Free < 500<<10 || u.Disk != 1<<20 {
		t.Errorf("usage: %+v", u)
	}
	checkCount(t, s)
}
