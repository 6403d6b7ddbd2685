//go:build long

package cache

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/sim"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func (g fullGateway) pushCache() v1.Image {
	cache := mutate.ConfigMediaType(g.randomImage(layerSize), "application/vnd.buildkit.cacheconfig.v0")
	g.must(nil, g.push("cache", cache))
	return cache
}

func TestGatewayEvictsLeftoversBeforeWaitingPlatform(t *testing.T) {
	for name, run := range map[string]func(fullGateway){
		"merged platforms": func(g fullGateway) {
			g.repeat(func(tag string) { g.must(nil, g.merge(tag, g.pushPlatform(), g.pushPlatform())) })
		},
		"replaced caches": func(g fullGateway) {
			var last v1.Image
			g.repeat(func(string) { last = g.pushCache() })
			g.repeat(func(tag string) { g.must(nil, g.push(tag, g.randomImage(layerSize))) })
			g.must(nil, remote.Put(g.repo.Tag("copy"), last, g.options...)) // the tagged one has kept its layer
		},
		"failed pushes": func(g fullGateway) {
			g.server.Stop()
			g.repeat(func(tag string) { g.wantError(g.push(tag, g.randomImage(layerSize)), "does not answer") })
			g.repeat(func(tag string) { g.wantError(g.push(tag, indexOf(g.randomImage(layerSize))), "does not answer") })
			g.server.Start()
		},
		"canceled uploads": func(g fullGateway) {
			g.repeat(func(string) {
				layers, err := g.randomImage(layerSize).Layers()
				g.must(nil, err)
				g.must(nil, remote.WriteLayer(g.repo, layers[0], g.options...))
				time.Sleep(20 * time.Minute)
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				g := newFullGateway(t)
				waiting := g.pushPlatform()
				time.Sleep(2 * time.Minute)
				run(g)
				g.must(nil, g.merge("last", waiting, g.pushPlatform()))
			})
		})
	}
}

// Without provenance, no index of buildx lists the platforms. Only the index whose push has failed does.
func TestFailedMergeCanBeRepeated(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		g := newFullGateway(t)
		platform := g.randomImage(layerSize)
		g.must(nil, remote.Write(g.repo.Digest(g.digestOf(platform)), platform, g.options...))
		g.server.Stop()
		g.wantError(remote.Put(g.repo.Tag("merged"), indexOf(platform), g.options...), "does not answer")
		g.server.Start()
		g.repeat(func(tag string) { g.must(nil, g.push(tag, g.randomImage(layerSize))) })
		g.must(nil, remote.Put(g.repo.Tag("merged"), indexOf(platform), g.options...))
	})
}
