package images

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// A second release claims the same infohash, and attaches a private layer to the platform that is already stored.
func TestStoredPlatformGainsNoBlobs(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	_, d := n.release("")
	first, second := digest.FromString("first"), digest.FromString("second")
	_, err := n.seeder.registerPlatform(image.TorrentMap{Infohash: d.Map.Infohash, Image: d.Map.Image}, first, nil, first)
	must(t, err)
	all := []platformManifest{{manifest: first, layers: []digest.Digest{n.layer.Digest}}, {manifest: second}}
	_, err = n.seeder.registerPlatform(d.Map, second, all, second)
	must(t, err)
	if len(n.seeder.Inventory.WithBlob(n.layer.Digest)) > 0 {
		t.Error("the private layer is seeded")
	}
}
