package lazypull

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func (n *testNode) discard(_ context.Context, all []digest.Digest) (err error) {
	for _, d := range all {
		err = errors.Join(err, n.blobs.Delete(d))
	}
	return err
}

func (n *testNode) loopFiles() []string {
	if n.runsContainer.Load() {
		return []string{n.blobs.Path(n.f.layer.diffID())}
	}
	return []string{"/another/node/" + n.f.layer.diffID().Encoded()}
}

// startChain starts an image of another registry early.
func (f *fixture) startChain() (*testNode, api.Mount) {
	n := f.inSite().start()
	m, err := n.mountChain("r.example/app")
	must(f.t, err)
	return n, m
}

func (n *testNode) reportState(m api.Mount, state, why string) {
	n.report(api.MountsReport{Mounts: []api.MountState{{ID: m.ID, Offered: m.Offered, State: state, Why: why}}})
}

func TestLeftovers(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ complete, running bool }{
		"abandoned": {}, "unpacked": {true, false}, "held": {true, true},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			n, m := f.startChain()
			tar, pieces := f.layer.diffID(), n.piecesFile()
			wantKept := func(want bool) {
				t.Helper()
				advance(2 * leftoverInterval)
				status, _ := n.starter.Mounts(t.Context())
				kept := !isMissing(n.blobs.Path(tar)) || !isMissing(pieces)
				if kept != want || (status.Held != nil) != want || isMissing(n.blobs.Path(blobOf(m))) == tt.complete {
					t.Errorf("tar kept: %t, want %t; %+v", kept, want, status)
				}
			}
			must(t, os.WriteFile(pieces, f.layer.tar[:pieceSize], 0o600))
			if tt.complete {
				n.finishFetch(nil)
				advance(time.Minute)
			}
			n.runsContainer.Store(tt.running)
			n.reportState(m, api.MountReleased, "")
			wantKept(tt.running)
			n.restart()
			wantKept(tt.running)
			n.runsContainer.Store(false)
			wantKept(false)
		})
	}
}

func TestFailedUnpackingIsNotDone(t *testing.T) {
	t.Parallel()
	runCase(t, "full disk", func(t *testing.T, f *fixture) {
		n, m := f.startChain()
		n.finishFetch(nil)
		advance(time.Minute)
		for _, why := range []string{"no space", ""} {
			n.reportState(m, api.MountWhole, why)
			if got := n.starter.Fetches()[0]; got.Why != why || got.Ended.IsZero() == (why == "") || n.status().Why != why {
				t.Errorf("after %q: %+v, %+v", why, got, n.status())
			}
		}
	})
}
