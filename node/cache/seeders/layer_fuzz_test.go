package seeders

import (
	"testing"

	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// An accepted layer response has a canonical encoding and a positive size.
func FuzzLayerAnswer(f *testing.F) {
	f.Add([]byte(`{"infohash":"` + authortest.FakeInfohash + `","size":1048576}`))
	f.Add([]byte(`{"infohash":"","size":-1}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		ih, size, err := decodeLayerResponse(b)
		if err != nil {
			return
		}
		if again := peers.Encode(layerResponse{ih.String(), size}); size <= 0 || string(again) != string(b) {
			t.Errorf("%q is read as %s, %d", b, ih, size)
		}
	})
}

// A node without releases names no torrent, not even that of a stored layer.
func FuzzHandleLayer(f *testing.F) {
	n := seedtest.NewNode(f, seedtest.OpenLogs(f))
	f.Add(peers.Encode(LayerRequest{Digest: n.Layer.Digest}))
	f.Add([]byte(`{"digest":"sha256:../x"}`))
	finder := &Finder{deps: Deps{Inventory: n.Seeder.Inventory, Content: n.Seeder.Content, Gates: n.Seeder.Gates}}
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := finder.HandleLayer(t.Context(), "stranger", b); err == nil {
			t.Errorf("%q gets %s", b, got)
		}
	})
}
