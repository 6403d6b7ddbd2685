//go:build long

package cache

import (
	"errors"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestDownloadOnFullNode(t *testing.T) {
	for name, c := range map[string]fullNodeCase{
		"large":                          {size: streamedLayer},
		"large in outage":                {size: streamedLayer, outage: true},
		"large without secret in outage": {size: streamedLayer, noSecret: true, outage: true},
		"small":                          {size: bufferedLayer},
		"small in outage":                {size: bufferedLayer, outage: true},
		"small without secret":           {size: bufferedLayer, noSecret: true},
		"small without secret in outage": {size: bufferedLayer, noSecret: true, outage: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				w, app, _, full := c.start(t)
				full.Pull(app.ByDigest()).WantImage(app)
				w.Registry.WantCopies(app, 1.05)
				if full.Has(app) {
					t.Error("the node stores more than its quota")
				}
			})
		})
	}
}

// The client sees no byte of the corrupt copy. It gets the image if the registry is up.
func TestDownloadOnFullNodeWithCorruptHolder(t *testing.T) {
	for name, c := range map[string]fullNodeCase{
		"small":                          {size: bufferedLayer},
		"small without secret":           {size: bufferedLayer, noSecret: true},
		"large without secret":           {size: streamedLayer, noSecret: true},
		"large without secret in outage": {size: streamedLayer, noSecret: true, outage: true},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				_, app, holder, full := c.start(t)
				holder.Corrupt(fixture.LargestBlob(app.Layout))
				if p := full.Pull(app.ByDigest()); !c.outage {
					p.WantImage(app)
				} else if p.Err == nil || errors.Is(p.Err, world.ErrWrongBytes) || errors.Is(p.Err, world.ErrTimeout) {
					t.Errorf("%s; want a failure without wrong bytes", p)
				}
			})
		})
	}
}

// A member's corrupt layer never reaches the client as a range or up to its end. The next try works.
func TestDownloadOnFullNodeHoldsBackTheEnd(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		_, app, holder, full := fullNodeCase{size: streamedLayer}.start(t)
		layer := fixture.LargestBlob(app.Layout)
		holder.Corrupt(layer)
		full.Containerd().PullRange(app.Name, layer, 0, 1<<20).WantImage(app)
		full.Containerd().PullRange(app.Name, layer, streamedLayer-1<<20, streamedLayer).WantImage(app)
		p := full.Containerd().VerifyAtEnd().Pull(app.Name)
		if errors.Is(p.Err, world.ErrWrongBytes) || errors.Is(p.Err, world.ErrTimeout) {
			t.Errorf("%s; want the image, or a response that breaks off", p)
		}
		full.Pull(app.Name).WantImage(app)
	})
}
