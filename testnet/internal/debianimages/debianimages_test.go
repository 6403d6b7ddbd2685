package debianimages

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestBuildOnce(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "cache", "images")
	for _, build := range []struct {
		file string
		err  error
	}{{"interrupted", io.ErrUnexpectedEOF}, {"complete", nil}, {"needless", nil}} {
		err := BuildOnce(dir, func(partial string) error {
			return errors.Join(os.WriteFile(filepath.Join(partial, build.file), nil, 0o600), build.err)
		})
		if !errors.Is(err, build.err) {
			t.Fatalf("%s build: %v, want %v", build.file, err, build.err)
		}
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 || files[0].Name() != "complete" {
		t.Errorf("got %v, %v; want only the complete build", files, err)
	}
}
