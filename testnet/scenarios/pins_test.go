package scenarios

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// holderCheckInterval is the default of Storage.CheckEvery.
const holderCheckInterval = 10 * time.Minute

// pin pins an image on a node.
func pin(t testing.TB, n *testnet.Node, req api.PinRequest) api.Pin {
	t.Helper()
	ctx, cancel := testnet.Deadline(t)
	defer cancel()
	p, err := n.Primary().Actions.Images.Pin(ctx, req, nil)
	if err != nil {
		t.Fatalf("pinning %s on %s: %v", req.Target, n, err)
	}
	return p
}

// A node that pinned an image keeps seeding it after the publisher has left and all others have evicted it.
func TestPinKeepsAnImageAvailable(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		layout := testnet.Image{Seed: 1, Layers: []int64{300_000, 100_000}}.Lay(t)
		pub := net.Node(0).PublishLayout("app:1", layout)
		keeper, other := net.Node(1), net.Node(2)
		p := pin(t, keeper, api.PinRequest{Target: pub.Magnet})
		if !p.Whole || p.Digest != pub.Digest {
			t.Errorf("pinned %+v", p)
		}
		other.Fetch(pub.Magnet)
		for _, n := range net.Nodes()[1:] {
			fixture.Collect(t, n, 0)
		}
		if !fixture.Holds(t, keeper, pub) || fixture.Holds(t, other, pub) {
			t.Errorf("the keeper holds it: %t, the other: %t", fixture.Holds(t, keeper, pub), fixture.Holds(t, other, pub))
		}
		net.Node(0).Stop()
		keeper.Restart().Connect(other)
		keeper.AwaitPeers(1)
		late := net.Add(keeper)
		late.AwaitPeers(1)
		out := filepath.Join(t.TempDir(), "out")
		late.FetchTo(pub.Magnet, "oci:"+out)
		testnet.SameLayout(t, layout, out)
		pins, err := keeper.Primary().Pinner.Pins(t.Context())
		if err != nil || len(pins.Pins) != 1 || !pins.Pins[0].Whole {
			t.Errorf("pins %+v (%v)", pins, err)
		}
		testnet.Await(t, "the holders to be counted", func() bool {
			pins, err := keeper.Primary().Pinner.Pins(t.Context())
			return err == nil && pins.Pins[0].Holders != nil
		})
	})
}

// If a pinned image has too few seeders, a node that donates space fetches it. The pinning node also refetches data
// that it has lost.
func TestHoldersComeBack(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Configure(func(i int, c *node.Config) {
			c.Storage.CheckEvery = 30 * time.Second // four rounds of the default cost seconds of CPU
			switch i {
			case 1, 2:
				c.Storage.KeepSeeders = 3
			case 3:
				c.Storage.Lend = 10_000 // too little
			case 4:
				c.Storage.Lend = 1_000_000
			}
		}).Start().Connect().AwaitPeers(3)
		layout := small(1, 300).Lay(t)
		pub := net.Node(0).PublishLayout("app:1", layout)
		keepers := net.Nodes()[1:3]
		for _, n := range keepers {
			pin(t, n, api.PinRequest{Target: pub.Magnet})
		}
		holders := func(n *testnet.Node, want int) {
			t.Helper()
			testnet.AwaitNil(t, fmt.Sprintf("%s to count %d holders", n, want), func() error {
				pins, err := n.Primary().Pinner.Pins(t.Context())
				if err == nil && pins.Pins[0].Holders == nil {
					err = errors.New("they were not counted")
				}
				if err == nil && *pins.Pins[0].Holders != want {
					err = fmt.Errorf("it counts %d", *pins.Pins[0].Holders)
				}
				return err
			})
		}
		holders(keepers[0], 3) // the publisher is one of them
		holders(keepers[1], 3)
		lender := net.Add(net.Nodes()...)
		lender.AwaitPeers(4)
		net.Node(0).Stop()
		testnet.Await(t, "the lender to hold it", func() bool { return fixture.Holds(t, lender, pub) })
		holders(keepers[0], 3)
		holders(keepers[1], 3)
		if fixture.Holds(t, net.Node(3), pub) {
			t.Error("a node lends more than it has")
		}
		if s, err := lender.Primary().Status(t.Context()); err != nil || s.Storage.Lent < 300_000 {
			t.Errorf("lent: %+v (%v)", s.Storage, err)
		}
		// A disk loses a layer.
		for d, size := range layout.Blobs {
			if size == 300_000 {
				if err := os.Remove(filepath.Join(keepers[1].Home(), "blobs", "sha256", d.Encoded())); err != nil {
					t.Fatal(err)
				}
			}
		}
		testnet.Await(t, "what was lost to come back", func() bool { return layersOn(keepers[1], layout) == len(layout.Blobs) })
		// The node reclaims its donated space.
		fixture.Collect(t, lender, 0)
		testnet.Await(t, "the lender to be asked again", func() bool { return fixture.Holds(t, lender, pub) })
	})
}

// Following a repository pins its newest release, under any tag, and unpins the previous one.
func TestFollowNewestRelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		from, n := net.Node(0), net.Node(1)
		first := from.Publish("app:1", small(1, 100))
		name := first.Author + "/app"
		pin(t, n, api.PinRequest{Target: first.Magnet}) // which brings the log
		if err := n.Primary().Pinner.Unpin(t.Context(), first.Digest); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Primary().Actions.Images.Pin(t.Context(), api.PinRequest{Target: name + ":mistyped", Follow: true}, nil); !errors.Is(err, api.ErrNotFound) || !strings.Contains(err.Error(), "has no tag mistyped") {
			t.Errorf("following a tag that there is not: %v", err)
		}
		if p := pin(t, n, api.PinRequest{Target: name, Follow: true}); p.Digest != first.Digest || p.Follows != name {
			t.Errorf("pinned %+v", p)
		}
		from.Publish("other:1", small(2, 100))
		second := from.Publish("app:2", small(3, 100))
		testnet.AwaitNil(t, "the newest release to be pinned", func() error {
			pins, err := n.Primary().Pinner.Pins(t.Context())
			if err == nil && (len(pins.Pins) != 1 || pins.Pins[0].Digest != second.Digest) {
				err = fmt.Errorf("pins: %+v", pins)
			}
			return err
		})
		if n.Restart(); !fixture.Holds(t, n, second) {
			t.Error("the newest release is not held")
		}
		fixture.Collect(t, n, 0)
		if fixture.Holds(t, n, first) || !fixture.Holds(t, n, second) {
			t.Errorf("the first is held: %t, the second: %t", fixture.Holds(t, n, first), fixture.Holds(t, n, second))
		}
		if err := n.Primary().Pinner.Unpin(t.Context(), name); err != nil {
			t.Fatal(err)
		}
		pins, err := n.Primary().Pinner.Pins(t.Context())
		if err != nil || len(pins.Pins)+len(pins.Follows) != 0 {
			t.Errorf("pins: %+v (%v)", pins, err)
		}
	})
}

// A pattern can be followed before its author is known. The follower keeps every tag, and the author sees the copies.
func TestFollowPattern(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start()
		author, server := net.Node(0), net.Node(1)
		onlyHere := func() int {
			s, err := author.Primary().Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return len(s.Storage.OnlyHere)
		}
		first := author.Publish("app:1", small(1, 100))
		if n := onlyHere(); n != 1 {
			t.Errorf("%d releases are marked, want 1", n)
		}
		pin(t, server, api.PinRequest{Target: first.Author + "/*", Follow: true})
		net.Connect().AwaitPeers(1)
		second := author.Publish("db:1", small(2, 100))
		testnet.Await(t, "the author to see both copies", func() bool { return onlyHere() == 0 })
		author.Stop()
		fixture.Collect(t, server.Restart(), 0)
		if !fixture.Holds(t, server, first) || !fixture.Holds(t, server, second) {
			t.Error("a followed tag was evicted")
		}
	})
}
