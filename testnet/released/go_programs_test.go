package released_test

import (
	"os/exec"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

// The programs of the released docs/go.md still compile. Their module is part of the workspace, so it needs no
// download, and reuses the packages that were compiled for this test.
func TestReleasedGoPrograms(t *testing.T) {
	t.Parallel()
	build := exec.CommandContext(t.Context(), "go", slices.Concat([]string{"build"}, testenv.BuildFlags())...)
	build.Dir = "testdata/15ca45e/go"
	if out, err := build.CombinedOutput(); err != nil {
		t.Errorf("compiling the programs of the released manual: %v\n%s", err, out)
	}
}
