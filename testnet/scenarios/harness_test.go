package scenarios

import (
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// The main job runs on real sockets, to cover what the simulation replaces: the kernel's TCP and socket options.
func TestPublishSearchFetch(t *testing.T) {
	t.Parallel()
	net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
	layout := testnet.Image{Seed: 1, Layers: []int64{3 << 20, 100, 70 << 10}, Title: "A small thing"}.Lay(t)
	pub := net.Node(0).PublishLayout("app:1.0", layout)
	net.Node(2).AwaitSearch("app", pub.Digest)

	out := filepath.Join(t.TempDir(), "out")
	got := net.Node(2).FetchTo(pub.Magnet, "oci:"+out)
	testnet.SameLayout(t, layout, out)
	if got.Digest != pub.Digest || got.BytesFromPeers < 3<<20 {
		t.Errorf("fetched %+v", got)
	}
}

// A client pulls through its node what only a neighbour has. This runs on real sockets too, to cover sendfile.
func TestPullFromNeighbour(t *testing.T) {
	t.Parallel()
	o, l := fixture.NewOrigin(t), testnet.Image{Seed: 2, Layers: []int64{3 << 20, 70 << 10}}.Lay(t)
	o.Push(l, "1")
	net := onOneLAN(testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
		cfg.Site.AnswerWithin, cfg.Pull.Patience = testnet.Patience, testnet.Patience // for a busy machine
	}))
	pullLayout(t, net.Node(0).Addresses().Registry, o.Host+"/org/app", "1", l)
	o.GoOffline()
	pullLayout(t, net.Node(1).Addresses().Registry, o.Host+"/org/app", l.Root.Digest.String(), l)
}

func TestRestartKeepsIdentity(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Start()
		before := net.Node(0).ID()
		if after := net.Node(0).Restart().ID(); after != before {
			t.Errorf("the node was %s and is %s", before, after)
		}
	})
}

func TestCutAndHeal(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		a, b := net.Node(0), net.Node(1)
		net.Cut(a, b)
		testnet.Await(t, "the link to be cut", func() bool { return len(a.Members())+len(b.Members()) == 0 })
		if err := a.Primary().Peers.Connect(t.Context(), b.Addr()); err == nil {
			t.Error("connected over a cut link")
		}
		net.Heal(a, b)
		net.AwaitPeers(1)
	})
}

func TestImagesAreDeterministic(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		recipe := testnet.Image{Seed: 7, Layers: []int64{1000, 0}, Platforms: []string{"linux/amd64", "linux/arm64"}, Nested: true}
		a, b := recipe.Lay(t), recipe.Lay(t)
		if a.Root.Digest != b.Root.Digest {
			t.Errorf("one recipe gave %s and %s", a.Root.Digest, b.Root.Digest)
		}
		recipe.Seed++
		if c := recipe.Lay(t); c.Root.Digest == a.Root.Digest {
			t.Error("two seeds gave the same image")
		}
	})
}
