//go:build unix

package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestRemoveLinkedAttachments(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"sealed", "talk", "talk-private"} {
		home, disk := t.TempDir(), t.TempDir()
		if err := errors.Join(
			os.Symlink(disk, filepath.Join(home, name)),
			os.WriteFile(filepath.Join(disk, digest.FromString("text").Encoded()), []byte("text"), 0o600),
			os.WriteFile(filepath.Join(disk, "photo"), nil, 0o600),
			Remove(home),
		); err != nil {
			t.Fatal(err)
		}
		if left, err := os.ReadDir(disk); len(left) != 1 || left[0].Name() != "photo" {
			t.Errorf("the disk of %s has %v, %v, want only the photo", name, left, err)
		}
	}
}
