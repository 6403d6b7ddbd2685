package retention

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
)

func TestEvictionLeavesTheReserve(t *testing.T) {
	t.Parallel()
	const layerSize = blobs.MaxSmallBlob + 1
	for name, c := range map[string]struct {
		reason        string
		reserve, want int64 // bytes of three images with a manifest of 100 each
	}{
		"no reserve":        {upstreamImage, 0, 0},
		"all manifests fit": {upstreamImage, 1000, 300},
		"the oldest goes":   {upstreamImage, 250, 200},
		"not of a registry": {donatedImage, 1000, 0},
		"pins keep layers":  {pinnedImage, 1000, 3 * (100 + layerSize)},
	} {
		p := &evictionPlan{
			sizes: map[digest.Digest]int64{}, refCount: map[digest.Digest]int{},
			frees: map[*storedImage]int64{}, trimmed: map[*storedImage]bool{},
			isIdle: func(digest.Digest) bool { return true },
			used:   3 * (100 + layerSize), small: 300, reserve: c.reserve,
		}
		var queue []*storedImage
		for _, d := range []digest.Digest{"a", "b", "c"} {
			p.sizes[d], p.sizes[d+d], p.refCount[d], p.refCount[d+d] = 100, layerSize, 1, 1
			queue = append(queue, &storedImage{reason: c.reason, files: []digest.Digest{d, d + d}})
		}
		p.choose(queue, 0, func(*storedImage) bool { return false })
		if p.used != c.want {
			t.Errorf("%s: %d bytes stay, want %d", name, p.used, c.want)
		}
	}
}
