package setup

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDataDirectory(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "a")
	if err := DataDirectory(dir, os.Getuid()); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() || ownerOf(info) != os.Getuid() {
		t.Errorf("Stat() = %v, %v; want a directory of this user", info, err)
	}
}
