package scenarios

import (
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A single fetched platform survives a restart and garbage collection, and is seeded while the publisher is offline.
// Other platforms are fetched on demand.
func TestFetchOnePlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		layout := fixture.MultiPlatformImage(900).Lay(t)
		pub := net.Node(0).PublishLayout("app:1.0", layout)
		n := net.Node(1)
		got, err := fixture.FetchPlatform(t, n, pub.Magnet, "linux/arm64", "")
		if err != nil || got.Digest != pub.Digest || got.Size >= pub.Size {
			t.Fatalf("fetched %+v, %v", got, err)
		}
		fixture.WantPlatforms(t, n, layout, "arm64")
		if _, err := fixture.FetchPlatform(t, n, pub.Magnet, "linux/s390x", ""); err == nil {
			t.Error("it was fetched for a platform that it does not have")
		}
		net.Node(0).Stop()
		n.Restart()
		fixture.Collect(t, n, -1)
		fixture.WantPlatforms(t, n, layout, "arm64")
		fixture.WantOnlyARM64(t, n, pub)
		if again, err := fixture.FetchPlatform(t, n, pub.Magnet, "arm64", "oci:"+filepath.Join(t.TempDir(), "out")); err != nil || again.BytesFromPeers != 0 {
			t.Errorf("fetched again, with nobody else there: %+v, %v", again, err)
		}

		late := net.Add(n)
		late.AwaitPeers(1)
		if got, err := fixture.FetchPlatform(t, late, pub.Magnet, "linux/arm64", ""); err != nil || got.BytesFromPeers < 1<<20 {
			t.Errorf("from who has a part: %+v, %v", got, err)
		}
		net.Node(0).Start().Connect(n)
		n.AwaitPeers(2)
		whole := n.Fetch(pub.Magnet)
		if whole.BytesFromPeers >= 1<<20 || whole.BytesFromDisk < 1<<20 {
			t.Errorf("the rest of it came as %+v", whole)
		}
		fixture.WantPlatforms(t, n, layout, "amd64", "arm64", "riscv64")
		if !fixture.Holds(t, n, pub) {
			t.Error("all of it is here, and not held")
		}
		if here := fixture.ImageOn(t, n, pub.Digest); here.Partial || len(here.Platforms) != 3 {
			t.Errorf("the whole image is told of as %+v", here)
		}
		fixture.Collect(t, late, 0)
		fixture.WantPlatforms(t, late, layout)
	})
}

// A HEAD request for a layer does not download it.
func TestHeadDoesNotFetchLayer(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		layout := fixture.MultiPlatformImage(903).Lay(t)
		pub := net.Node(0).PublishLayout("app:1.0", layout)
		fixture.AwaitSameLog(t, pub.Author, 2, net.Nodes()...)
		p, name := fixture.NewPuller(t, net.Node(1)), pub.Author+"/app"
		p.Pull(name + ":1.0")
		_, own := fixture.PlatformDigests(t, layout, "riscv64")
		c := p.Open(name, own)
		if c.Size() != layout.Blobs[own] {
			t.Errorf("a layer has %d bytes, want %d", c.Size(), layout.Blobs[own])
		}
		fixture.WantPlatforms(t, p.Node, layout)
		p.WantBytes(c, layout.Path(own), 0, c.Size())
		fixture.WantPlatforms(t, p.Node, layout, "riscv64")
	})
}

// Following one platform fetches that platform of each release. A pin without a platform fetches all.
func TestPinOnePlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		first, second := fixture.MultiPlatformImage(904).Lay(t), fixture.MultiPlatformImage(905).Lay(t)
		pub := net.Node(0).PublishLayout("app:1.0", first)
		n := net.Node(1)
		fixture.AwaitSameLog(t, pub.Author, 2, net.Nodes()...)
		p := pin(t, n, api.PinRequest{Target: pub.Author + "/app", Follow: true, Platform: "arm64"})
		if !p.Whole || p.Platforms != "linux/arm64" {
			t.Errorf("pinned %+v", p)
		}
		n.Restart().Connect(net.Node(0))
		n.AwaitPeers(1)
		newer := net.Node(0).PublishLayout("app:2.0", second)
		testnet.Await(t, "the next release to be pinned", func() bool {
			pins, err := n.Primary().Pinner.Pins(t.Context())
			return err == nil && len(pins.Pins) == 1 && pins.Pins[0].Digest == newer.Digest && pins.Pins[0].Whole
		})
		fixture.WantPlatforms(t, n, second, "arm64")
		fixture.Collect(t, n, 0)
		fixture.WantPlatforms(t, n, first)
		fixture.WantPlatforms(t, n, second, "arm64")

		if p := pin(t, n, api.PinRequest{Target: newer.Magnet}); !p.Whole || p.Platforms != "" || p.Size < 1<<20+3*(64<<10) {
			t.Errorf("pinned whole, it is %+v", p)
		}
		fixture.WantPlatforms(t, n, second, "amd64", "arm64", "riscv64")
		if p := pin(t, n, api.PinRequest{Target: newer.Magnet, Platform: "amd64"}); p.Platforms != "" {
			t.Errorf("who kept all of it keeps less: %+v", p)
		}
	})
}

// An image with only one local platform can be removed, and stays removed.
func TestRemoveOnePlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		layout := fixture.MultiPlatformImage(906).Lay(t)
		pub := net.Node(0).PublishLayout("app:1.0", layout)
		n := net.Node(1)
		if _, err := fixture.FetchPlatform(t, n, pub.Magnet, "arm64", ""); err != nil {
			t.Fatal(err)
		}
		fixture.WantPlatforms(t, n, layout, "arm64")
		r := remover{t, n}
		if got, err := r.try(pub.Author+"/app:1.0", false); err != nil || got.Freed == 0 {
			t.Fatalf("removed %+v, %v", got, err)
		}
		fixture.WantPlatforms(t, n, layout)
		n.Restart()
		if names := r.names(); len(names) > 0 {
			t.Errorf("after a restart there are %q", names)
		}
	})
}
