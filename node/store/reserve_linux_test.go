package store

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

// Without preallocation, the reserve is filled with nonzero bytes, because some file systems do not store zeros.
func TestReserveIsWritten(t *testing.T) {
	t.Parallel()
	f, err := os.Create(filepath.Join(t.TempDir(), "reserve"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	const from, n = 1000, 100_000
	if err := fill(f, from, n); err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(f)
	if err != nil || len(b) != from+n {
		t.Fatalf("%d bytes (%v)", len(b), err)
	}
	zeros := 0
	for _, c := range b[from:] {
		if c == 0 {
			zeros++
		}
	}
	if zeros > n/100 {
		t.Errorf("%d of %d bytes are 0", zeros, n)
	}
}
