package publish

import (
	"io"
	"testing"

	"github.com/dockchains/dockchain/node/api/errdefs"
)

func TestUnreachableDockerIsNotAbsent(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{
		errdefs.ErrNotFound:     true,
		errdefs.ErrNoEngine:     true,
		ErrEngineDown:           false,
		errdefs.ErrEngineDenied: false,
		io.ErrUnexpectedEOF:     false,
	} {
		if got := isAbsent(err); got != want {
			t.Errorf("isAbsent(%v) = %t", err, got)
		}
	}
}
