package node

import (
	"path/filepath"
	"testing"
)

// The status names a disk that takes no files.
func TestDiskThatTakesNoFiles(t *testing.T) {
	t.Parallel()
	var well, bad diskCheck
	if wrong := well.fault(t.TempDir()); wrong != "" {
		t.Errorf("a directory that takes files: %s", wrong)
	}
	if bad.fault(filepath.Join(t.TempDir(), "gone")) == "" {
		t.Error("one that takes none has no fault")
	}
}
