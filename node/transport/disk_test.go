//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package transport

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestWriteRemovesOnlyAbandonedParts(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "stick.tar")
	stays := map[string]bool{".ABC234.part": false, ".backup.part": true, ".gz.ABC234.part": true, ".part": true}
	for suffix := range stays {
		if err := os.WriteFile(path+suffix, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// The outer write fails if the inner one removes its file.
	err := OwnDisk{}.Write(t.Context(), path, func(io.Writer) error {
		return OwnDisk{}.Write(t.Context(), path, func(io.Writer) error { return nil })
	})
	if err != nil {
		t.Fatal(err)
	}
	for suffix, want := range stays {
		if _, err := os.Stat(path + suffix); (err == nil) != want {
			t.Errorf("stick.tar%s exists: %v, want %v", suffix, err == nil, want)
		}
	}
}
