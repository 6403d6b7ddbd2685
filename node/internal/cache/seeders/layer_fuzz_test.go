package seeders

import (
	"testing"

	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/nodetest"
)

// An accepted layer response has a canonical encoding and a positive size.
func FuzzLayerAnswer(f *testing.F) {
	f.Add([]byte(`{"infohash":"` + nodetest.FakeInfohash + `","size":1048576}`))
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
