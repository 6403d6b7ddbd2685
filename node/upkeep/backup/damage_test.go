package backup

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestDamagedBlobIsLeftOut(t *testing.T) {
	t.Parallel()
	s := sample(t)
	path := s.Blobs.Path(digest.FromString("a layer"))
	if err := errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, []byte("a LAYER"), 0o600)); err != nil {
		t.Fatal(err)
	}
	got, err := Unpack(t.Context(), bytes.NewReader(archiveOf(t, s)), t.TempDir(), quiet())
	if err != nil || got.Files != 0 || got.Damaged != 1 {
		t.Errorf("restored %d files, %d damaged: %v", got.Files, got.Damaged, err)
	}
}
