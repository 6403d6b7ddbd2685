package scenarios

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

func loggedIn(cfg *node.Config) {
	cfg.Upstream.Credentials = func(string) (user, password string) { return "alice", "right" }
}

// LAN peers never get private images, but do get public images that were pulled with a login, also after a restart and
// garbage collection.
func TestSiteServesOnlyPublicImages(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		private, public := fixture.NewOrigin(t), fixture.NewOrigin(t)
		secret := testnet.Image{Seed: 91, Layers: []int64{2 << 20, 5000}}.Lay(t)
		private.Push(secret, "1.0")
		private.RequireLogin()
		var images []*testnet.Layout
		for i := range 3 {
			l := testnet.Image{Seed: uint64(92 + i), Layers: []int64{2 << 20, 5000}}.Lay(t)
			public.Push(l, fmt.Sprint(i))
			images = append(images, l)
		}
		net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
			if i == 0 {
				loggedIn(cfg)
			}
		}).Start().Connect().AwaitPeers(1)
		a, b := fixture.NewPuller(t, net.Node(0)), fixture.NewPuller(t, net.Node(1))
		closed, open := private.Host+"/org/app", public.Host+"/org/app"
		a.Pull(closed + ":1.0")
		a.WantAllBlobs(closed, secret)
		for i, l := range images {
			a.Pull(open + ":" + fmt.Sprint(i))
			a.WantAllBlobs(open, l)
		}
		if public.Count("HEAD", "/v2/org/app/manifests/0") == 0 {
			t.Error("nobody asked what the registry gives to anybody")
		}
		public.Server.Close()

		has := func(when string, l *testnet.Layout) {
			t.Helper()
			target := open + "@" + l.Root.Digest.String()
			testnet.AwaitNil(t, "an open image, "+when, func() error { _, err := b.Try(target); return err })
			b.WantAllBlobs(open, l)
			for _, name := range []string{closed + ":1.0", closed + "@" + secret.Root.Digest.String(), open + "@" + secret.Root.Digest.String()} {
				if got, err := b.Try(name); err == nil {
					t.Errorf("%s: a neighbour has %s: %v", when, name, got)
				}
			}
		}
		has("at once", images[0])
		a.Node.Restart().Connect(b.Node)
		has("after a restart", images[1])
		now := time.Duration(0)
		fixture.Settle(t)
		if _, err := a.Node.Primary().Collector.Collect(t.Context(), api.CollectRequest{Grace: &now}, nil); err != nil {
			t.Fatal(err)
		}
		has("after a collection", images[2])
	})
}

// A registry cannot expose a blob from another registry merely by naming its digest.
func TestSiteWithholdsBlobsOfOtherRegistries(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		private, other := fixture.NewOrigin(t), fixture.NewOrigin(t)
		secret := testnet.Image{Seed: 616, Layers: []int64{5000}}.Lay(t)
		private.Push(secret, "1")
		private.RequireLogin()
		net := testnet.New(t, 2).Configure(func(_ int, cfg *node.Config) {
			cfg.Upstream.Credentials = func(host string) (user, password string) {
				if host != private.Host {
					return "", ""
				}
				return "alice", "right"
			}
		}).Start().Connect().AwaitPeers(1)
		a := fixture.NewPuller(t, net.Node(0))
		a.Pull(private.Host + "/org/app:1")
		a.WantAllBlobs(private.Host+"/org/app", secret)
		if got, err := a.Try(other.Host + "/org/app@" + secret.Root.Digest.String()); err == nil {
			t.Errorf("another registry has it: %v", got)
		}
		if isOfferedTo(t, net.Node(1), secret.Root.Digest) {
			t.Error("neighbours get an image behind a login because another registry was asked for it")
		}
		public := testnet.Image{Seed: 617, Layers: []int64{5000}}.Lay(t)
		other.Push(public, "1")
		a.Pull(other.Host + "/org/app:1")
		if !isOfferedTo(t, net.Node(1), public.Root.Digest) {
			t.Error("neighbours do not get a public image")
		}
	})
}

// If all nodes pull an uncached image at once, each with a login, the registry still serves about one copy.
func TestSiteColdStartWithLogins(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 99, Layers: []int64{4 << 20, 2 << 20}}.Lay(t)
		o.Push(l, "1.0")
		nodes := onOneLAN(testnet.New(t, 5).Configure(func(_ int, cfg *node.Config) { loggedIn(cfg) }))
		name := o.Host + "/org/app"
		var wg sync.WaitGroup
		for i := range 5 {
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
		for d, size := range l.Blobs {
			if sent := o.BytesSent(d); sent > 2*size {
				t.Errorf("%d bytes were sent of %s, which has %d", sent, d, size)
			}
		}
	})
}

// Peers outside the LAN learn nothing about a node's pulls, unless the image is a known release.
func TestStrangersHearNothingOfPulls(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 96, Layers: []int64{3 << 20, 2 << 20}}.Lay(t)
		o.Push(l, "1.0")
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Site.Off = true }).Start()
		stranger := net.Hostile().Mimic(net.Node(0)).Connect(net.Node(0))
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		if _, err := p.Request(transfers.PullRequest{Target: name + ":1.0", Client: "test", Wholly: true}); err != nil {
			t.Fatal(err)
		}
		p.WantAllBlobs(name, l)
		for _, op := range []string{"seek", "track", "relay", "signed", "layer", "blob", "info", "release", "releases"} {
			if n := stranger.Asked(op); n != 0 {
				t.Errorf("a stranger was asked %d times by %s", n, op)
			}
		}
	})
}

// Serving an image to LAN peers counts as use, so unused images are evicted first.
func TestServingCountsAsUse(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		a, b, name := fixture.NewPuller(t, net.Node(0)), fixture.NewPuller(t, net.Node(1)), o.Host+"/org/app"
		wanted, idle := testnet.Image{Seed: 101, Layers: []int64{2 << 20}}.Lay(t), testnet.Image{Seed: 102, Layers: []int64{2 << 20}}.Lay(t)
		for tag, l := range map[string]*testnet.Layout{"wanted": wanted, "idle": idle} {
			o.Push(l, tag)
		}
		for _, l := range []*testnet.Layout{wanted, idle} {
			a.Pull(name + "@" + l.Root.Digest.String())
			a.WantAllBlobs(name, l)
		}
		o.Server.Close()
		b.Pull(name + "@" + wanted.Root.Digest.String())
		b.WantAllBlobs(name, wanted)
		now, to := time.Duration(0), int64(3<<20)
		fixture.Settle(t)
		res, err := a.Node.Primary().Collector.Collect(t.Context(), api.CollectRequest{Grace: &now, To: &to}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, i := range res.Items {
			if i.Kind == "image" && i.Digest != idle.Root.Digest.String() {
				t.Errorf("%s gave way, and not what nobody wants", i.Name)
			}
		}
		if res.Images != 1 {
			t.Errorf("%d images gave way", res.Images)
		}
	})
}

// isOfferedTo reports whether any peer tells n that it has blob d, if n asks as a download without a permit does.
func isOfferedTo(t *sim.T, n *testnet.Node, d digest.Digest) bool {
	for _, p := range n.Primary().Host.Peers() {
		b, _ := n.Primary().Host.Request(t.Context(), p.ID, "seek", fmt.Appendf(nil, `{"digest":%q,"at":-1}`, d))
		if bytes.Contains(b, []byte(`"whole"`)) {
			return true
		}
	}
	return false
}
