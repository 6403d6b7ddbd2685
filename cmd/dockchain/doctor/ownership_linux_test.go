package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// Files left by a node run with sudo are detected anywhere in the data directory.
func TestNotYours(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := filepath.Join(home, "db", "records", "2.vlog")
	image := filepath.Join(home, "blobs", "sha256", "ab")
	for _, path := range []string{file, image} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o666); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ closed, at, want string }{
		{"", home, ""},
		{image, home, ""},
		{file, home, home},
		{filepath.Join(home, "db"), home, home},
		{home, filepath.Join(home, "share", "dockchain"), home},
		{"", filepath.Join(home, "nothing"), ""},
	} {
		mode := os.FileMode(0o755)
		if c.closed == file || c.closed == image {
			mode = 0o666
		}
		shut := func(mode os.FileMode) {
			if err := os.Chmod(c.closed, mode); c.closed != "" && err != nil {
				t.Fatal(err)
			}
		}
		shut(0)
		testenv.Unprivileged(t, func() {
			if got := NotYours(c.at); got != c.want {
				t.Errorf("of %s with %q closed: %q, want %q", c.at, c.closed, got, c.want)
			}
		})
		shut(mode)
	}
}
