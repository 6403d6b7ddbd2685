//go:build long

package cache

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestUpdateFindsItsVariant(t *testing.T) {
	for name, build := range map[string]func(x *team, seed uint64, changed ...int) *world.Image{
		"gzip": (*team).gzipImage,
		"uncompressed": func(x *team, seed uint64, changed ...int) *world.Image {
			return x.w.Registry.PushImage("org/source:1", fixture.VersionedImage(x.t, seed, changed...))
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				user := x.w.Site(1, world.NoSecret)[0]
				user.LimitLink(1e6) // from the start, because the node caches the speed
				for i, variant := range []string{"alpine", "slim", "debug", "arm64", "s390x"} {
					x.fetch(user, x.publish(x.laptop, "app:1-"+variant, build(x, uint64(i+1))))
				}
				x.laptop.LimitLink(1e6)
				p := x.publish(x.laptop, "app:2-alpine", build(x, 1, 7))
				if got := x.fetch(user, p); max(p.BytesSent, got.BytesFromPeers) > 400_000 {
					t.Errorf("%d bytes are uploaded, and %d fetched", p.BytesSent, got.BytesFromPeers)
				}
			})
		})
	}
}
