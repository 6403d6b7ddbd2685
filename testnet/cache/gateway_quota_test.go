package cache

import (
	"fmt"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// layerSize is the size of each build's layer. A fullGateway has space for five.
const layerSize = 50_000

type fullGateway struct {
	cosignClient
	member *world.Member
}

func newFullGateway(t *sim.T) fullGateway {
	t.SetTimeout(24 * time.Hour)
	x := newTeam(t)
	m := x.gateway(world.Quota(layerSize * 6))
	return fullGateway{x.craneAt(m, "acme/app"), m}
}

// repeat runs more builds than the quota holds, and lets the files of each settle.
func (g fullGateway) repeat(build func(tag string)) {
	for i := range 7 {
		build(fmt.Sprint("v", i))
		time.Sleep(2 * time.Minute)
	}
}

// pushPlatform pushes an image as buildx does with push-by-digest=true, and returns the index around it.
func (g fullGateway) pushPlatform() v1.ImageIndex {
	index := mutate.AppendManifests(indexOf(g.randomImage(layerSize)), mutate.IndexAddendum{Add: g.randomImage(100)})
	g.must(nil, remote.WriteIndex(g.repo.Digest(g.digestOf(index)), index, g.options...))
	return index
}

// merge tags an index of the manifests that the pushed indexes list, as imagetools create does. It uploads no layer.
func (g fullGateway) merge(tag string, platforms ...v1.ImageIndex) error {
	var merged v1.ImageIndex = empty.Index
	for _, p := range platforms {
		index, err := remote.Index(g.repo.Digest(g.digestOf(p)), g.options...)
		if err != nil {
			return err
		}
		list, err := index.IndexManifest()
		g.must(nil, err)
		for _, m := range list.Manifests {
			img, err := index.Image(m.Digest)
			g.must(nil, err)
			merged = mutate.AppendManifests(merged, mutate.IndexAddendum{Add: img})
		}
	}
	return remote.Put(g.repo.Tag(tag), merged, g.options...)
}

func TestGatewayEvictsOldestWaitingPlatform(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		g := newFullGateway(t)
		var all []v1.ImageIndex
		g.repeat(func(string) { all = append(all, g.pushPlatform()) })
		g.wantError(g.merge("1", all[0]), "MANIFEST_UNKNOWN")
		g.must(nil, g.merge("2", all[3:]...))
	})
}

func TestGatewayKeepsLeftoversWhileSpaceSuffices(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		g := newFullGateway(t)
		platform := g.pushPlatform()
		g.must(nil, g.merge("1", platform))
		time.Sleep(2 * time.Minute)
		g.must(g.member.API().Collect(t.Context(), api.CollectRequest{}, nil))
		forecast, err := g.member.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0)), DryRun: true}, nil)
		g.must(nil, err)
		g.must(nil, g.merge("1", platform))
		time.Sleep(2 * time.Minute)
		got, err := g.member.API().Collect(t.Context(), api.CollectRequest{To: new(int64(0))}, nil)
		if err != nil || got.Used != 0 || got.Freed != forecast.Freed {
			t.Errorf("gc --to 0 = %+v, %v; want it to free everything, as its dry run said: %+v", got, err, forecast)
		}
	})
}

func TestOnlyGatewayRepositoriesLosePushes(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		g := newFullGateway(t)
		var replaced []*world.Image
		for _, name := range []string{"me/other:1", "plain:1"} {
			replaced = append(replaced, g.member.Push(name, g.image(layerSize)))
			g.member.Push(name, g.image(layerSize))
		}
		time.Sleep(2 * time.Minute)
		err := g.push("1", g.randomImage(3*layerSize))
		if g.wantError(err, "storage_quota"); err != nil && strings.Contains(err.Error(), "dockchain gc") {
			t.Errorf("%v; want no advice that frees nothing", err)
		}
		if !g.member.Has(replaced[0]) || !g.member.Has(replaced[1]) {
			t.Error("an untagged push to another repository was evicted")
		}
	})
}
