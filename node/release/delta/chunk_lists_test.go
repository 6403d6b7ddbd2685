package delta

import (
	"testing"

	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// HandleChunks serves no chunk list of a layer that has no release.
func FuzzHandleChunks(f *testing.F) {
	l := seedtest.OpenLogs(f)
	seeder := seedtest.NewSeeder(f, l)
	private, err := seeder.PutBytes(f.Context(), make([]byte, minChunkedLayerSize))
	if err != nil {
		f.Fatal(err)
	}
	u := NewUpdater("", UpdaterDeps{Blobs: l.Blobs, Gates: seeder}, authortest.DiscardLogger)
	f.Add(peers.Encode(peers.BlobRequest{Digest: private}))
	f.Add([]byte(`{"digest":"sha256:../../x"}`))
	f.Fuzz(func(t *testing.T, req []byte) {
		if b, err := u.HandleChunks(t.Context(), "", req); err == nil {
			t.Errorf("%q is answered with %d bytes", req, len(b))
		}
	})
}
