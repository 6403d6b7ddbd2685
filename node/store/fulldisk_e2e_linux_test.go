//go:build e2e

package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
)

// smallDisk mounts a file system of a few MiB.
func smallDisk(t *testing.T, mib int) (dir string) {
	t.Helper()
	return mount(t, fmt.Sprintf("size=%dm", mib))
}

// mount mounts a file system in memory.
func mount(t *testing.T, options string) (dir string) {
	t.Helper()
	testenv.Root(t)
	dir = t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, options); err != nil {
		t.Fatal("mounting a small disk: ", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// fillDisk has another program take what is free.
func fillDisk(t *testing.T, dir string) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(dir, "of-another-program"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for b := make([]byte, 4<<10); err == nil; {
		_, err = f.Write(b)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
}

func someTorrent(n int) Torrent {
	d := digest.FromString(fmt.Sprint(n))
	return Torrent{Infohash: d.Encoded()[:40], Kind: LayerTorrent, Digest: d, Size: 1, Info: []byte("d")}
}

// On a full disk, writes fail before they reach Badger, whose mmap would crash the process. Deleting and reopening
// keep working.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	if _, err := Open(smallDisk(t, 3), testLog(t)); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("a new store on a full disk: %v", err)
	}
	dir := smallDisk(t, 32)
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	const many = 40
	release := &ledger.Entry{Author: "bafk", Release: &ledger.Release{Infohash: someTorrent(0).Infohash}}
	for n := range many {
		if err := s.PutTorrent(someTorrent(n)); err != nil {
			t.Fatal(err)
		}
	}
	for n := range many {
		fillDisk(t, dir)
		if err := s.PutTorrent(someTorrent(many)); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("writing on a full disk: %v", err)
		}
		if err := s.DeleteTorrents(someTorrent(n)); err != nil {
			t.Fatalf("deleting on a full disk, the %d. time: %v", n+1, err)
		}
		if err := s.NoteReleases(release); err != nil { // as a start does
			t.Fatalf("noting what is in the ledger, the %d. time: %v", n+1, err)
		}
		if err := kv.MakeRoom(s.Storage(), func(tx kv.Txn) error { return tx.Set("large", make([]byte, 2*valueThreshold)) }); err != nil {
			t.Fatalf("writing what makes room, the %d. time: %v", n+1, err)
		}
		if n%10 > 0 {
			continue
		}
		if err := s.Close(); err != nil {
			t.Fatalf("closing on a full disk: %v", err)
		}
		fillDisk(t, dir)
		if s, err = Open(dir, testLog(t)); err != nil {
			t.Fatalf("opening on a full disk, the %d. time: %v", n+1, err)
		}
		s.refillReserve()
	}
	if err := s.Storage().View(func(tx kv.Txn) error { _, err := tx.Get("large"); return err }); err != nil {
		t.Error(err)
	}
	if all, err := s.AllTorrents(); err != nil || len(all) != 0 {
		t.Errorf("%d torrents are left (%v)", len(all), err)
	}
	if err := os.Remove(filepath.Join(dir, "of-another-program")); err != nil {
		t.Fatal(err)
	}
	if err := s.PutTorrent(someTorrent(many)); err != nil {
		t.Errorf("writing when there is room again: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	if kept := s.disk.size(); kept != 2<<20 {
		t.Errorf("%d bytes are kept for the next time", kept)
	}
}

// Badger's manifest can be appended to on a full disk. A partial record would corrupt it.
func TestManifestIsPreallocated(t *testing.T) {
	t.Parallel()
	dir := smallDisk(t, 32)
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	fillDisk(t, dir)
	list := filepath.Join(s.disk.records(), badger.ManifestFilename)
	before, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(list, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if n, err := f.Write(make([]byte, 32<<10)); err != nil {
		t.Errorf("%d bytes are appended: %v", n, err)
	}
	if err := f.Truncate(int64(len(before))); err != nil {
		t.Fatal(err)
	}
}

// If the pre-upgrade copy does not fit, the data is unchanged and still opens.
func TestNoRoomToMigrate(t *testing.T) {
	t.Parallel()
	disk := smallDisk(t, 64)
	dir := filepath.Join(disk, "db")
	s := openAt(t, dir)
	put(t, s, "alias/alice", `{"author":"a"}`)
	s.Close()
	fillDisk(t, disk)
	if _, err := openAs(dir, profile{memTable: smallMemTable}, testLog(t), renamed(func(*Store) error { return errors.New("called") })); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("error %v, want ENOSPC", err)
	}
	var v any
	if err := openAt(t, dir).get("alias/alice", &v); err != nil {
		t.Error(err)
	}
}

// Only chosen logs use the reserve, and they leave enough of it for a restart.
func TestLogsUseHalfOfReserve(t *testing.T) {
	t.Parallel()
	dir := smallDisk(t, 64)
	s := openAt(t, dir)
	var size uint64
	grow := func() error {
		fillDisk(t, dir)
		head := ledger.Head{Author: "bafk", Size: size + 1, Checkpoint: []byte("signed")}
		leaves := [][]byte{bytes.Repeat([]byte("x"), 3000)}
		return s.commits.commit(t.Context(), &commit{author: "bafk", first: size, leaves: leaves, head: head})
	}
	s.UseReserve("bafk")()
	if err := grow(); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("a log without the reserve: %v", err)
	}
	s.UseReserve("bafk")
	err := grow()
	for ; err == nil; err = grow() {
		size++
	}
	if !errors.Is(err, syscall.ENOSPC) || size < 500 || s.disk.size() < 2<<20 {
		t.Errorf("%v after %d entries, with %d bytes left", err, size, s.disk.size())
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if head, err := openAt(t, dir).Ledgers().Head("bafk"); err != nil || head.Size != size {
		t.Errorf("%d of %d entries after a restart: %v", head.Size, size, err)
	}
}

func TestCacheHealsOnAFullDisk(t *testing.T) {
	t.Parallel()
	dir := smallDisk(t, 128)
	s := openAt(t, dir)
	succeed(t, s.MarkIfPureCache(ledger.AuthorIDOf(nil), true), s.Close())
	succeed(t, os.Remove(filepath.Join(dir, "records", "MANIFEST")))
	fillDisk(t, dir)
	succeed(t, openAt(t, dir).PutTorrent(someTorrent(0)))
}

func TestRepairOnFullDisk(t *testing.T) {
	t.Parallel()
	for _, isPureCache := range []bool{false, true} {
		dir := smallDisk(t, 32)
		s := openAt(t, dir)
		succeed(t, s.MarkIfPureCache(ledger.AuthorIDOf(nil), isPureCache), setRecord(s.Upstream(), "a", "1"), s.Close())
		damagetest.Apply(t, "missing", filepath.Join(dir, "records", "MANIFEST"))
		spare := filepath.Join(dir, "spare")
		write(t, spare, strings.Repeat("x", 12<<20))
		fillDisk(t, dir)
		if err := Repair(dir, testLog(t)); !isPureCache && !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("got %v, want ENOSPC", err)
		}
		succeed(t, os.Remove(spare), Repair(dir, testLog(t)))
		s = openAt(t, dir)
		if err := s.get(upstreamPrefix+"a", new(int)); (err != nil) != isPureCache {
			t.Errorf("pure cache %v: reading the record: %v", isPureCache, err)
		}
		succeed(t, s.Close())
	}
}
