package scenarios

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A shared image can be pinned by name while its registry is down, using local data or else the shares of trusted
// authors.
func TestPinSharedByName(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		o.Push(testnet.Image{Seed: 341, Layers: []int64{300_000}}.Lay(t), "1.0")
		net := fixture.DistantNodes(t, 3)
		sharer, friend, stranger := net.Node(0), net.Node(1), net.Node(2)
		name := o.Host + "/org/app:1.0"
		got := fixture.Share(t, sharer, api.ShareRequest{Name: name})
		o.GoOffline()
		for _, n := range []*testnet.Node{friend, stranger} {
			fixture.AwaitLogApplied(t, n, sharer)
		}
		fixture.SetAlias(t, friend, sharer, "alice")
		try := func(n *testnet.Node, noFetch bool) (api.Pin, error) {
			ctx, cancel := testnet.Deadline(t)
			defer cancel()
			return n.Primary().Actions.Images.Pin(ctx, api.PinRequest{Target: name, NoFetch: noFetch}, nil)
		}
		if p, err := try(friend, true); err == nil {
			t.Errorf("pinned without being here: %+v", p)
		}
		if p, err := try(stranger, false); !errors.Is(err, api.ErrUndecided) {
			t.Errorf("pinned on a stranger's word: %+v, %v", p, err)
		}
		stranger.Fetch(got.Magnet)
		for n, noFetch := range map[*testnet.Node]bool{sharer: true, friend: false, stranger: true} {
			p, err := try(n, noFetch)
			if err != nil || !p.Whole {
				t.Errorf("%s pins %+v, %v", n, p, err)
				continue
			}
			if err := n.Primary().Pinner.Unpin(t.Context(), name); err != nil {
				t.Errorf("%s: %v", n, err)
			}
			if all, err := n.Primary().Pinner.Pins(t.Context()); err != nil || len(all.Pins) != 0 {
				t.Errorf("%s has %+v pinned still, %v", n, all.Pins, err)
			}
		}
	})
}
