//go:build long

package scenarios

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func TestClientLoginsColdStart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, nodes := fixture.NewOrigin(t), newRelayingSite(t, 5)
		l := testnet.Image{Seed: 640, Layers: []int64{4 << 20, 2 << 20, 1 << 20}}.Lay(t)
		o.Push(l, "1")
		tokens := o.RequireTokens()
		var wg sync.WaitGroup
		for _, n := range nodes {
			wg.Go(func() {
				mirrorClient{n, o, ""}.wantChallenge("manifests/1", o.Server.URL+"/token")
				mirrorClient{n, o, "Bearer " + tokens.Issue()}.wantImage(l)
			})
		}
		wg.Wait()
		for d, size := range l.Blobs {
			if sent := o.BytesSent(d); size >= 1<<20 && float64(sent) > 1.05*float64(size) {
				t.Errorf("the registry sent %d bytes of a layer of %d", sent, size)
			}
		}
		pulls, err := nodes[0].Primary().Transfers.Pulls(t.Context(), api.PullsRequest{})
		if err != nil || len(pulls) != 1 || pulls[0].State == api.PullFailed {
			t.Errorf("pulls: %+v, %v", pulls, err)
		}
		mirrorClient{nodes[0], o, "Bearer anonymous"}.wantNothing(l)
	})
}

func TestThreatPodWithoutLogin(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o, nodes := fixture.NewOrigin(t), newRelayingSite(t, 2)
		l := testnet.Image{Seed: 642, Layers: []int64{1 << 20}}.Lay(t)
		o.Push(l, "1")
		o.RequireLogin()
		alice := mirrorClient{nodes[0], o, basicLogin("alice", "right")}
		bob := mirrorClient{nodes[0], o, basicLogin("bob", "right")}
		alice.wantImage(l)
		bob.wantImage(l)
		othersGetNothing := func() {
			t.Helper()
			for _, n := range nodes {
				mirrorClient{n, o, ""}.wantNothing(l)
				mirrorClient{n, o, basicLogin("alice", "wrong")}.wantNothing(l)
				if _, err := fixture.NewPuller(t, n).Try(o.Host + "/org/app@" + l.Root.Digest.String()); err == nil {
					t.Errorf("the API of %s pulls the image", n)
				}
			}
		}
		othersGetNothing()

		o.Set(func() { o.Intercept = func(w http.ResponseWriter, r *http.Request) bool { return refuses(w, r, "") } })
		bob.wantNothing(l)
		o.GoOffline()
		othersGetNothing()
		bob.wantNothing(l)
		mirrorClient{nodes[0], o, ""}.wantChallenge("manifests/1", "Basic")
		alice.wantImage(l)

		nodes[0].Stop()
		wantNoTrace(t, nodes[0], strings.TrimPrefix(alice.authorization, "Basic "))
		nodes[0].Start()
		othersGetNothing()
		alice.wantNothing(l)
		o.RequireLogin()
		alice.wantImage(l)
		if sent := o.BytesSent(fixture.LargestBlob(l)); sent > 1<<20+100 {
			t.Errorf("the registry sent %d bytes of a cached layer", sent)
		}
	})
}
