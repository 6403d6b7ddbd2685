//go:build unix

package lent

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// The longest list of blobs fits into a response. Nothing outside the directory is listed, and a pipe does not block.
func TestList(t *testing.T) {
	t.Parallel()
	const most = 10_000
	layout := t.TempDir()
	for i := range most {
		write(t, filepath.Join(layout, "blobs", fmt.Sprintf("%064d", i)), "")
	}
	if err := syscall.Mkfifo(filepath.Join(layout, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(t.TempDir(), filepath.Join(layout, "link")); err != nil {
		t.Fatal(err)
	}
	disk, _ := lend(t, Place{Path: layout})
	dir, err := disk.OpenDir(t.Context(), layout, false)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	if names, err := dir.List("blobs"); err != nil || len(names) != most {
		t.Errorf("List(blobs) = %d names, %v; want %d", len(names), err, most)
	}
	write(t, filepath.Join(layout, "blobs", "one more"), "")
	for _, name := range []string{"blobs", "..", "link", "pipe"} {
		if _, err := dir.List(name); err == nil {
			t.Errorf("List(%s) succeeded, want an error", name)
		}
	}
}
