package lazypull

import (
	"context"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
)

func (u fakeUpstream) CacheMounted(ctx context.Context, who access.Requester, name string, d digest.Digest) error {
	return u.CacheBlob(ctx, who, name, d)
}

func (u fakeUpstream) MembersWithMounted(
	ctx context.Context, who access.Requester, name string, d digest.Digest,
) ([]peer.ID, error) {
	return u.MembersWith(ctx, who, name, d)
}

func TestStrandedLayer(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		err      error
		lasts    time.Duration
		stranded bool
	}{
		"login lost":      {api.ErrUpstreamDenied, 3 * time.Minute, true},
		"layer deleted":   {api.ErrNotFound, 3 * time.Minute, true},
		"holder restarts": {api.ErrUpstreamDenied, time.Minute, false},
		"outage":          {api.ErrUpstream, 10 * time.Minute, false},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			n, m := f.startChain()
			f.cfg.Site = false // the download goes on
			n.restart()
			for began := time.Now(); time.Since(began) < tt.lasts; synctest.Wait() {
				n.finishFetch(tt.err)
			}
			if got := n.report(api.MountsReport{}).Stranded; slices.Contains(got, m.ID) != tt.stranded {
				t.Errorf("stranded layers: %q", got)
			}
			must(t, n.pull("r.example/other"))
			if got := n.report(api.MountsReport{}).Stranded; got != nil {
				t.Errorf("after a new pull: %q", got)
			}
			n.finishFetch(nil)
			if advance(time.Minute); n.status().State != api.MountWhole {
				t.Errorf("layer = %+v", n.status())
			}
		})
	}
}

// A public manifest may list a private layer. A restart forgets the permits that show this.
func TestNoRelayAfterRestart(t *testing.T) {
	t.Parallel()
	runCase(t, "claimed layer", func(t *testing.T, f *fixture) {
		f.relays = true
		n, m := f.startChain()
		must(t, os.WriteFile(n.piecesFile(), f.layer.tar, 0o600))
		_, err := n.starter.relayPiece("member", blobOf(m), 0)
		must(t, err)
		n.restart()
		if _, err := n.starter.relayPiece("member", blobOf(m), 0); err == nil {
			t.Error("the node relays a piece that may be private")
		}
	})
}
