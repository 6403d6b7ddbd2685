package publish

import (
	"io"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestUnreachableDockerIsNotAbsent(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{
		api.ErrNotFound:     true,
		api.ErrNoEngine:     true,
		ErrEngineDown:       false,
		api.ErrEngineDenied: false,
		io.ErrUnexpectedEOF: false,
	} {
		if got := isAbsent(err); got != want {
			t.Errorf("isAbsent(%v) = %t", err, got)
		}
	}
}
