//go:build e2e

package network

import (
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/netns"
)

// Over a slow link, compressible layers are compressed and others are sent unchanged. Released nodes still exchange
// images with current ones.
func TestCompressedWire(t *testing.T) {
	t.Parallel()
	lab := newRoadLab(t)
	link := netns.Link{Rate: 100e6 / 8}
	args := []string{"--mainline-dht=false"}
	seed := lab.public(link, args...)
	args = append(args, "--bootstrap", seed.addr())
	other := lab.public(link, args...)
	lab.bin = oldProgram(t)
	old := lab.public(link, args...)

	const size = 12 << 20
	image := func(seed byte) *testnet.Layout {
		return testnet.Image{Seed: uint64(seed), Layers: []int64{3 << 20}, Blobs: []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: fixture.CompressibleBytes(seed, size)}}}.Lay(t)
	}
	layout := image(1)
	before := seed.place.Sent()
	pub := seed.publish("app:1.0", layout)
	got := other.fetch(pub.Magnet, layout, nil)
	sent := int64(seed.place.Sent() - before)
	if got.BytesFromPeers < size+3<<20 || got.BytesOnWire == 0 || got.BytesOnWire > 11<<20 || sent > 12<<20 {
		t.Errorf("%d bytes from peers, %d on the wire, %d left the place", got.BytesFromPeers, got.BytesOnWire, sent)
	}
	for name, n := range map[string]*roadNode{"who sent": seed, "who fetched": other} {
		if s, err := n.Status(t.Context()); err != nil || s.Saved != got.BytesFromPeers-got.BytesOnWire {
			t.Errorf("%s saved %d (%v), want %d", name, s.Saved, err, got.BytesFromPeers-got.BytesOnWire)
		}
	}

	if got := old.fetch(pub.Magnet, layout, nil); got.BytesFromPeers < size+3<<20 {
		t.Errorf("the released node got %d bytes from peers", got.BytesFromPeers)
	}
	layout = image(2)
	pub = old.publish("old:1.0", layout)
	if got := other.fetch(pub.Magnet, layout, nil); got.BytesOnWire == 0 {
		t.Errorf("a released node sent no compressed blocks: %+v", got)
	}

	// Updates: only the changed files travel, whichever version has published.
	update := func(from *roadNode, name string, seed uint64, changed ...int) {
		l := fixture.VersionedImage(t, seed, changed...).Lay(t)
		pub := from.publish(name, l)
		if from != old {
			old.fetch(pub.Magnet, l, nil)
		}
		got := other.fetch(pub.Magnet, l, nil)
		if cheap := got.BytesFromPeers < 300_000; cheap != (len(changed) > 0) {
			t.Errorf("%s, changed %v: %d bytes came from peers", name, changed, got.BytesFromPeers)
		}
	}
	update(seed, "app:2.0", 79)
	update(seed, "app:2.1", 79, 50)
	update(old, "old:2.0", 80)
	update(old, "old:2.1", 80, 50)
}
