package datadir

import (
	"path/filepath"
	"testing"
)

// WriteCheck reports a directory in which no files can be created.
func TestWriteCheckReportsFailure(t *testing.T) {
	t.Parallel()
	var well, bad WriteCheck
	if wrong := well.Fault(t.TempDir()); wrong != "" {
		t.Errorf("a directory that takes files: %s", wrong)
	}
	if bad.Fault(filepath.Join(t.TempDir(), "gone")) == "" {
		t.Error("one that takes none has no fault")
	}
}
