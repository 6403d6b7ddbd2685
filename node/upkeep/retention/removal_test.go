package retention

import (
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// commands.md, "dockchain rm": the node deletes the files that no other image needs, and stops serving the image.
// Removing a published, shared or pinned image needs a confirmation.
func TestRemove(t *testing.T) {
	t.Parallel()
	sharesLayer := func(n *testNode, img *fakeImage) {
		n.check(n.store(n.t.Context(), n.releaseLayer("alice/app:2", img.layer)))
	}
	for name, tt := range map[string]struct {
		image            string
		is               condition
		asks, layerStays bool
	}{
		"fetched":        {image: "alice/app:1", is: plain},
		"pulled":         {image: upstreamTag, is: plain},
		"donated":        {image: "alice/app:1", is: donated},
		"published":      {image: "me/app:1", is: plain, asks: true},
		"shared":         {image: "alice/app:1", is: shared, asks: true},
		"pinned":         {image: "alice/app:1", is: pinned, asks: true},
		"followed tag":   {image: upstreamTag, is: followed, asks: true},
		"shared layer":   {image: "alice/app:1", is: sharesLayer, layerStays: true},
		"pushed":         {image: "alice/app:1", is: pushed, layerStays: true},
		"used by podman": {image: "alice/app:1", is: mounted, layerStays: true},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			img := n.add(tt.image)
			tt.is(n, img)
			advance(time.Millisecond)
			_, err := n.gc.Remove(t.Context(), api.RemoveRequest{Image: img.name})
			if tt.asks {
				expectError(t, err, api.ErrKept)
				expect(t, "layer stays without --yes", n.hasLayer(img), true)
				_, err = n.gc.Remove(t.Context(), api.RemoveRequest{Image: img.name, Yes: true})
			}
			n.check(err)
			expect(t, "layer stays", n.hasLayer(img), tt.layerStays)
			expect(t, "seeded", n.isSeeded(img), false)
			expect(t, "pinned", n.isPinned(img), false)
			expect(t, "shared", img.shared, false)
			expect(t, "donated", n.donor.Has(img.infohash), false)
		})
	}
}

// Even --yes removes no image that is being transferred.
func TestRemoveFails(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		image string
		want  error
	}{
		"being pulled":  {"alice/app:1", api.ErrInUse},
		"being fetched": {"alice/app:2", api.ErrInUse},
		"absent":        {"alice/app:3", api.ErrNotFound},
		"no name":       {"", api.ErrBadRequest},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.add("alice/app:1").pulling = true
			n.askFetch("alice/app:2")
			_, err := n.gc.Remove(t.Context(), api.RemoveRequest{Image: tt.image, Yes: true})
			expectError(t, err, tt.want)
			expect(t, "seeded images", n.which(n.isSeeded), []int{0})
		})
	}
}
