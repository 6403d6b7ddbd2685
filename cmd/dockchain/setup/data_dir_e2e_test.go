//go:build e2e

package setup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestDataDirectoryForAnotherUser(t *testing.T) {
	t.Parallel()
	testenv.Root(t)
	dir := filepath.Join(t.TempDir(), "a", "b")
	for range 2 {
		if err := DataDirectory(dir, 65534); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(dir)
		if err != nil || ownerOf(info) != 65534 || info.Mode().Perm() != 0o700 {
			t.Errorf("%v, %v", info, err)
		}
		if err := os.WriteFile(filepath.Join(dir, "file"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := DataDirectory(dir, 1234); !errors.Is(err, ErrOthersData) {
		t.Errorf("a folder of somebody else: %v", err)
	}
}

func TestDataDirectoryOnNewDisk(t *testing.T) {
	t.Parallel()
	testenv.Root(t)
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "lost+found"), 0o700), DataDirectory(dir, 65534))
}
