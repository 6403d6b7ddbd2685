//go:build e2e

package store

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// useUpInodes has another program take all that are left.
func useUpInodes(t *testing.T, dir string) (release func()) {
	t.Helper()
	var made []string
	for {
		name := filepath.Join(dir, strconv.Itoa(len(made)))
		f, err := os.Create(name)
		if errors.Is(err, syscall.ENOSPC) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		_ = f.Close()
		made = append(made, name)
	}
	return func() {
		for _, name := range made {
			if err := os.Remove(name); err != nil {
				t.Error(err)
			}
		}
	}
}

// The store closes even if no file can be created, and loses no data.
func TestClosesWithoutInodes(t *testing.T) {
	t.Parallel()
	dir := mount(t, "size=200m,nr_inodes=100")
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.PutTorrent(someTorrent(1)); err != nil {
		t.Fatal(err)
	}
	release := useUpInodes(t, dir)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	release()
	if s, err = Open(dir, testLog(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Torrent(someTorrent(1).Infohash); err != nil {
		t.Errorf("what was written before: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// If inodes run out just after the writability check, the close continues in the background, and the database reopens
// once inodes are free.
func TestClosesLater(t *testing.T) {
	t.Parallel()
	dir := mount(t, "size=200m,nr_inodes=100")
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.PutTorrent(someTorrent(1)); err != nil {
		t.Fatal(err)
	}
	release := useUpInodes(t, dir)
	if err := s.closeDB(); !errors.Is(err, syscall.ENOSPC) || s.closing == nil {
		t.Errorf("closing the database: %v", err)
	}
	if err := s.PutTorrent(someTorrent(2)); err == nil {
		t.Error("a closing database takes records")
	}
	release()
	if err := s.reopen(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Torrent(someTorrent(1).Infohash); err != nil {
		t.Errorf("after there was room again: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
