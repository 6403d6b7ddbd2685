package seed

import (
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
)

// A second release claims the same infohash, and attaches a private layer to the platform that is already stored.
func TestStoredPlatformGainsNoBlobs(t *testing.T) {
	t.Parallel()
	s := newTestSeeder(t, authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{}))
	private := digest.FromString("secret")
	m := image.TorrentMap{Infohash: strings.Repeat("1", 40)}
	m.Image.Digest = digest.FromString("index")
	first, second := digest.FromString("first"), digest.FromString("second")
	_, err := s.registerPlatform(m, first, nil, first)
	if err != nil {
		t.Fatal(err)
	}
	m.Blobs = []image.TorrentBlob{{Digest: private, Size: 6}}
	all := []PlatformManifest{{Manifest: first, Layers: []digest.Digest{private}}, {Manifest: second}}
	_, err = s.registerPlatform(m, second, all, second)
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Inventory.WithBlob(private)) > 0 {
		t.Error("the private layer is seeded")
	}
}
