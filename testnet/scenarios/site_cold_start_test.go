package scenarios

import (
	"sync"
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// onOneLAN starts nodes that all know one another, as those of a local network do.
func onOneLAN(n *testnet.Net) *testnet.Net {
	n.Start()
	for i, a := range n.Nodes() {
		for _, b := range n.Nodes()[:i] {
			a.Connect(b)
		}
	}
	return n.AwaitPeers(len(n.Nodes()) - 1)
}

// LAN peers that pull the same image at once download it from the registry only once.
func TestSiteColdStart(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 90, Layers: []int64{4 << 20, 2 << 20, 70_000, 5000}}.Lay(t)
		o.Push(l, "1.0")
		nodes := onOneLAN(testnet.New(t, 8))
		name := o.Host + "/org/app"
		var wg sync.WaitGroup
		for i := range 16 { // two clients at each node
			wg.Go(func() {
				p, what := fixture.NewPuller(t, nodes.Node(i/2)), ":1.0"
				if i%2 == 1 {
					what = "@" + l.Root.Digest.String()
				}
				if got, err := p.Try(name + what); err != nil || got.Root.Digest != l.Root.Digest {
					t.Errorf("node %d pulled %s: %v, %v", i/2, what, got, err)
					return
				}
				p.WantAllBlobs(name, l)
			})
		}
		wg.Wait()
		for d := range l.Blobs {
			path := o.BlobPath(d)
			if d == l.Root.Digest {
				path = "/v2/org/app/manifests/" + d.String()
			}
			if n := o.Count("GET", path); n != 1 {
				t.Errorf("%s was asked for %d times", path, n)
			}
		}
		if n := o.Count("GET", "/v2/org/app/manifests/1.0"); n != 0 {
			t.Errorf("the tag was asked for %d times, beside its digest", n)
		}
	})
}

// A node without disk space passes an image through to its clients, and does not delay LAN peers that want it too.
func TestSiteWithFullDisk(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 3 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 91, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		nodes := onOneLAN(testnet.New(t, 4).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.Storage.Quota = size / 2
			}
		}))
		name, layer := o.Host+"/org/app", fixture.LayerOfSize(t, l, size)
		var wg sync.WaitGroup
		for i := range 4 {
			wg.Go(func() {
				p := fixture.NewPuller(t, nodes.Node(i))
				if _, err := p.Try(name + ":1.0"); err != nil {
					t.Errorf("node %d: %v", i, err)
					return
				}
				p.WantAllBlobs(name, l)
			})
		}
		wg.Wait()
		if (fixture.NewPuller(t, nodes.Node(0))).Has(layer) {
			t.Error("a layer is kept for which there is no room")
		}
		if n := o.Count("GET", o.BlobPath(layer)); n > 2 {
			t.Errorf("the registry was asked for the layer %d times, by the full node and by one of the others", n)
		}
	})
}
