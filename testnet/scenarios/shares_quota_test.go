package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// spareImages are those that a node holds for everybody.
func spareImages(t testing.TB, n *testnet.Node) map[string]bool {
	t.Helper()
	here, err := n.Primary().Collector.Images(t.Context(), api.ImagesRequest{Kind: "spare"})
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]bool{}
	for _, i := range here.Images {
		out[i.Digest] = true
	}
	return out
}

// A node seeds rare images shared by trusted authors, within its donated space and quota. They are evicted first, and
// removed when the donation ends.
func TestSharesUseDonatedSpace(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		room := int64(10 << 20)
		net := fixture.DistantNodes(t, 4)
		net.Configure(func(i int, cfg *node.Config) {
			cfg.Site.Off = true
			if i == 3 {
				cfg.Storage.ShareRoom, cfg.Storage.Quota = room, 16<<20
			}
		})
		alice, bob, stranger, lender := net.Node(0), net.Node(1), net.Node(2), net.Node(3)
		fixture.SetAlias(t, lender, alice, "alice")
		fixture.SetAlias(t, lender, bob, "bob")
		var all []*testnet.Layout
		for i := range 3 {
			l := testnet.Image{Seed: uint64(381 + i), Layers: []int64{4 << 20}}.Lay(t)
			o.Push(l, fmt.Sprint(i))
			all = append(all, l)
		}
		name := func(i int) string { return fmt.Sprintf("%s/org/app:%d", o.Host, i) }
		common := fixture.Share(t, alice, api.ShareRequest{Name: name(0)})
		for _, n := range []*testnet.Node{bob, stranger} {
			fixture.AwaitLogApplied(t, n, alice)
			n.Fetch(common.Magnet)
		}
		fixture.Share(t, alice, api.ShareRequest{Name: name(1)})
		fixture.Share(t, bob, api.ShareRequest{Name: name(2)})
		unknown := testnet.Image{Seed: 390, Layers: []int64{1000}}.Lay(t)
		o.Push(unknown, "unknown")
		fixture.Share(t, stranger, api.ShareRequest{Name: o.Host + "/org/app:unknown"})
		fixture.AwaitLogApplied(t, lender, stranger)
		fixture.AwaitLogApplied(t, lender, alice)
		fixture.AwaitLogApplied(t, lender, bob)
		lender.Restart().Connect(alice)
		lender.Connect(bob)
		lender.Connect(stranger)
		time.Sleep(holderCheckInterval)
		testnet.AwaitNil(t, "the room to be filled", func() error {
			got := spareImages(t, lender)
			if len(got) != 2 {
				return fmt.Errorf("it has %v", got)
			}
			return nil
		})
		got := spareImages(t, lender)
		if !got[all[1].Root.Digest.String()] || !got[all[2].Root.Digest.String()] {
			t.Errorf("it is not the rarest that are held: %v", got)
		}
		s, err := lender.Primary().Status(t.Context())
		if err != nil || s.Storage.Spare.Images != 2 || s.Storage.Spare.Bytes > room || s.Storage.Spare.Size != room {
			t.Errorf("the status says %+v, %v", s.Storage.Spare, err)
		}

		// The user's own images come before them.
		mine := testnet.Image{Seed: 391, Layers: []int64{10 << 20}}.Lay(t)
		pub := bob.PublishLayout("big:1", mine)
		fixture.Settle(t)
		lender.Fetch(pub.Magnet)
		if got := spareImages(t, lender); len(got) > 1 {
			t.Errorf("beside what the user fetched it still has %v", got)
		}

		room = 0
		lender.Restart()
		testnet.Await(t, "the room to be empty", func() bool { return len(spareImages(t, lender)) == 0 })
	})
}
