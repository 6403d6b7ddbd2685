//go:build e2e

package blobs

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/testenv"
)

func TestMountedFolders(t *testing.T) {
	testenv.Root(t)
	for _, folder := range []string{"blobs", "blobs/sha256", "blobs/sha512", "staging", "staging/fetch"} {
		for kind, flags := range map[string]uintptr{"disk": 0, "bind": syscall.MS_BIND} {
			t.Run(kind+" "+folder, func(t *testing.T) {
				before := newStore(t)
				abandoned, at := before.Partial(digest.FromString("old")), filepath.Join(before.dir, folder)
				err := os.WriteFile(abandoned, nil, 0o600)
				if err := errors.Join(err, syscall.Mount(t.TempDir(), at, "tmpfs", flags, "size=8m")); err != nil {
					t.Fatal(err)
				}
				defer syscall.Unmount(at, syscall.MNT_DETACH)
				s, err := Open(before.dir)
				if err != nil {
					t.Fatal(err)
				}
				if filesys.OnDifferentMounts(s.fetchDir(), s.blobDir(digest.SHA256)) {
					t.Error("downloads are not on the disk of the blobs")
				}
				if s.staging != before.staging && exists(abandoned) {
					t.Error("a download stays in the former staging directory")
				}
				if size := s.Usage().Disk; kind == "disk" && folder == "blobs" && size != 8<<20 {
					t.Errorf("measured a disk of %d bytes", size)
				}
				for _, alg := range algorithms {
					storeDamageAndRepair(t, s, alg)
				}
				if n := checkStore(t, s); n != len(algorithms) {
					t.Errorf("%d blobs", n)
				}
			})
		}
	}
}

func storeDamageAndRepair(t *testing.T, s *Store, alg digest.Algorithm) {
	t.Helper()
	b := content(1, 1000)
	d := alg.FromBytes(b)
	err := s.Put(t.Context(), d, -1, bytes.NewReader(b))
	if err := errors.Join(err, os.Truncate(s.Path(d), 1)); err != nil {
		t.Fatal(err)
	}
	if err := s.Check(t.Context(), d); !errors.Is(err, ErrDigestMismatch) || exists(s.Path(d)) {
		t.Fatalf("the damaged blob was not set aside: %v", err)
	}
	if err := errors.Join(os.WriteFile(s.Partial(d), b, 0o600), s.Adopt(t.Context(), d, -1)); err != nil {
		t.Fatal(err)
	}
}
