package scenarios

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A node without disk space passes an image through from its registry and stores nothing.
func TestThirdPartyImageWithoutRoom(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 3 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 89, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		o.Set(func() { o.Cut[o.BlobPath(layer)] = 1 << 20 })
		n := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Storage.Quota = 1 << 20 }).Start().Node(0)
		p, name := fixture.NewPuller(t, n), o.Host+"/org/app"
		if _, err := p.Request(transfers.PullRequest{Target: name + ":1.0", Wholly: true}); err != nil {
			t.Fatal(err)
		}
		c := p.Open(name, layer)
		for range 2 { // again from the start
			if _, err := c.Seek(0, io.SeekStart); err != nil {
				t.Fatal(err)
			}
			b, err := io.ReadAll(c)
			if err != nil || digest.FromBytes(b) != layer {
				t.Errorf("read %d bytes: %v", len(b), err)
			}
		}
		if p.Has(layer) {
			t.Error("it was kept")
		}
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool {
			return r.State == api.PullDone && r.FromUpstream >= size && strings.Contains(r.Why, "not kept")
		})
	})
}

// If a registry aborts a download and rejects range requests, the node restarts the layer transparently to the client.
func TestRegistryRefusesRanges(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 3 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 90, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		o.Set(func() {
			o.Cut[o.BlobPath(layer)] = 1 << 20
			o.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
				if ranges := r.Header.Get("Range"); ranges == "" || strings.HasPrefix(ranges, "bytes=0-") {
					return false
				}
				w.WriteHeader(http.StatusForbidden)
				return true
			}
		})
		p, name := fixture.NewPuller(t, testnet.New(t, 1).Start().Node(0)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		p.AwaitRecord(name+":1.0", func(r api.PullRecord) bool { return strings.Contains(r.Why, "was asked for all of it") })
	})
}

// A registry that falls silent in the middle of a layer is asked for the rest.
func TestRegistryFallsSilent(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		const size = 3 << 20
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 91, Layers: []int64{size}}.Lay(t)
		o.Push(l, "1.0")
		layer := fixture.LayerOfSize(t, l, size)
		o.Set(func() { o.Hold[o.BlobPath(layer)] = 1 << 20 })
		net := testnet.New(t, 1).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app"
		p.Pull(name + ":1.0")
		p.WantAllBlobs(name, l)
		if n := o.BytesSent(layer); n >= size+size/2 {
			t.Errorf("%d bytes were sent of %d", n, size)
		}
	})
}
