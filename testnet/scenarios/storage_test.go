package scenarios

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// small is an image of about so many kB that shares nothing with others.
func small(seed uint64, kb int64) testnet.Image {
	return testnet.Image{Seed: seed, Layers: []int64{kb * 1000}}
}

// layersOn counts the layers of a layout whose files a node has.
func layersOn(n *testnet.Node, l *testnet.Layout) (here int) {
	for d := range l.Blobs {
		for _, dir := range []string{"staging/unsynced", "blobs/sha256"} { // in the order in which a file moves
			if _, err := os.Stat(filepath.Join(n.Home(), dir, d.Encoded())); err == nil {
				here++
				break
			}
		}
	}
	return here
}

// A node with a quota evicts the least recently used images, but never its pins or own releases. Evicted images can be
// fetched again.
func TestQuotaMakesRoom(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			if i == 1 {
				cfg.Storage.Quota = 4_000_000
			}
		}).Start().Connect().AwaitPeers(1)
		from, n := net.Node(0), net.Node(1)
		own := n.Publish("own:1", small(1, 900))
		var pubs []api.Published
		var layouts []*testnet.Layout
		for i := range 5 {
			layouts = append(layouts, small(uint64(10+i), 900).Lay(t))
			pubs = append(pubs, from.PublishLayout(fmt.Sprintf("app:%d", i), layouts[i]))
		}
		pin(t, n, api.PinRequest{Target: pubs[0].Magnet})
		for _, p := range pubs[1:] {
			n.Fetch(p.Magnet)
			fixture.Settle(t)
		}
		if !fixture.Holds(t, n, own) || !fixture.Holds(t, n, pubs[0]) || !fixture.Holds(t, n, pubs[4]) {
			t.Error("what was released here, pinned or fetched last is gone")
		}
		if fixture.Holds(t, n, pubs[1]) || layersOn(n, layouts[1]) != 0 {
			t.Error("the image that was unused the longest is here")
		}
		status, err := n.Primary().Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if s := status.Storage; s.Used > 4_000_000 || s.Evicted == 0 || s.Collected < 900_000 || s.Pinned != 1 {
			t.Errorf("storage: %+v", s)
		}
		out := filepath.Join(t.TempDir(), "again")
		n.FetchTo(pubs[1].Magnet, "oci:"+out)
		testnet.SameLayout(t, layouts[1], out)

		n.Restart()
		if !fixture.Holds(t, n, own) || !fixture.Holds(t, n, pubs[0]) || !fixture.Holds(t, n, pubs[1]) {
			t.Error("after a restart something is gone")
		}
		testnet.WholeBlobs(t, n.Home())
		// If nothing can be evicted, new images do not fit.
		n.Connect(from)
		n.AwaitPeers(1)
		for _, p := range pubs[1:3] {
			pin(t, n, api.PinRequest{Target: p.Magnet})
		}
		fixture.Settle(t)
		if _, err := n.TryFetch(pubs[3].Magnet, ""); !errors.Is(err, api.ErrStorageQuota) {
			t.Errorf("fetching what does not fit: %v", err)
		}
		if !fixture.Holds(t, n, own) || !fixture.Holds(t, n, pubs[0]) || !fixture.Holds(t, n, pubs[1]) || !fixture.Holds(t, n, pubs[2]) {
			t.Error("something that is to stay is gone")
		}
		if err := n.Primary().Pinner.Unpin(t.Context(), pubs[0].Magnet); err != nil {
			t.Fatal(err)
		}
		testnet.AwaitNil(t, "eviction", func() error { // eviction is retried after a delay
			_, err := n.TryFetch(pubs[3].Magnet, "")
			return err
		})
	})
}

// Upstream images are evicted and refetched like any others, unless they are pinned.
func TestThirdPartyImagesAreEvicted(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		one, two := small(1, 300).Lay(t), small(2, 300).Lay(t)
		o.Push(one, "1")
		o.Push(two, "2")
		net := testnet.New(t, 1).Start()
		n := net.Node(0)
		registry := n.Addresses().Registry
		for tag, l := range map[string]*testnet.Layout{"1": one, "2": two} {
			pullLayout(t, registry, o.Host+"/org/app", tag, l)
		}
		name := o.Host + "/org/app:2"
		pin(t, n, api.PinRequest{Target: name})
		if err := n.Primary().Pinner.Unpin(t.Context(), name); err != nil {
			t.Error(err)
		}
		pin(t, n, api.PinRequest{Target: two.Root.Digest.String()})
		if pins, err := n.Primary().Pinner.Pins(t.Context()); err != nil || len(pins.Pins) != 1 || !pins.Pins[0].Whole || pins.Pins[0].Size < 300_000 {
			t.Errorf("pins %+v (%v)", pins, err)
		}
		if res := fixture.Collect(t, n, 0); res.Images != 1 || layersOn(n, one) != 0 || layersOn(n, two) != len(two.Blobs) {
			t.Errorf("%d files of one, %d of the other, after %+v", layersOn(n, one), layersOn(n, two), res)
		}
		pullLayout(t, registry, o.Host+"/org/app", "1", one)
		if got := layersOn(n, one); got != len(one.Blobs) {
			t.Errorf("%d files came back of %d", got, len(one.Blobs))
		}
	})
}

// Untagged images are removed on request, except for pinned images and the node's own releases, which stay available
// by digest.
func TestUntaggedImagesGo(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		registry := n.Addresses().Registry
		images := map[string]*testnet.Layout{}
		for i, name := range []string{"released", "pinned", "nobody's", "newest"} {
			l := small(uint64(40+i), 100).Lay(t)
			pushLayout(t, registry, "me/app", "1", l)
			images[name] = l
		}
		source := api.PublishRequest{Source: "blobs:" + images["released"].Root.Digest.String(), As: "me/other:1"}
		if _, err := n.Primary().Actions.Images.Publish(t.Context(), source, nil); err != nil {
			t.Fatal(err)
		}
		pin(t, n, api.PinRequest{Target: images["pinned"].Root.Digest.String()})

		fixture.Settle(t)
		grace := time.Duration(0)
		res, err := n.Primary().Collector.Collect(t.Context(), api.CollectRequest{Grace: &grace, Untagged: true}, nil)
		if err != nil {
			t.Fatal(err)
		}
		var gone []string
		for _, i := range res.Items {
			if i.Kind == "manifest" {
				gone = append(gone, i.Digest)
			}
		}
		if want := images["nobody's"]; len(gone) != 1 || gone[0] != want.Root.Digest.String() || layersOn(n, want) != 0 {
			t.Errorf("%v went, want %s", gone, want.Root.Digest)
		}
		for _, name := range []string{"released", "pinned", "newest"} {
			pullLayout(t, registry, "me/app", images[name].Root.Digest.String(), images[name])
		}
		pullLayout(t, registry, "me/app", "1", images["newest"])
	})
}
