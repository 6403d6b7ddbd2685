package registry

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// allPartsBlocked reports every blob as a part of a blocked image.
type allPartsBlocked struct{}

func (allPartsBlocked) BlockOf(string, digest.Digest) *api.Block { return nil }
func (allPartsBlocked) BlockOfPart(digest.Digest) *api.Block     { return &api.Block{} }

// Every index lists all those below it, so the number of paths doubles with each.
func TestBlockedImageWithManyPaths(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var all []*image.Descriptor
	for img := makeImage(t, "layer"); len(all) < 30; img = indexOf(t, all...) {
		f.push("a/b", "v1", img)
		all = append(all, img.descriptor())
	}
	f.restart(func(c *Config) { c.Blocks = allPartsBlocked{} })
	f.want(f.do("GET", "/v2/a/b/manifests/"+all[0].Digest.String(), nil), 403)
}
