package mirror

import (
	"errors"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// A download must not succeed, and so give the blob its origin, because somebody else has stored that blob.
func TestWrongBytesDoNotAdoptAStoredBlob(t *testing.T) {
	t.Parallel()
	f, secret := newFixture(t), "pushed meanwhile"
	blob := image.Descriptor{Digest: digest.FromString(secret), Size: int64(len(secret))}
	if err := f.Blobs.Put(t.Context(), blob.Digest, blob.Size, strings.NewReader(secret)); err != nil {
		t.Fatal(err)
	}
	l := &layerDownload{puller: f.Puller, desc: blob}
	l.lan.want = f.Puller.deps.Site.Want(blob, termsWith(nil), nil)
	if err := l.fromRegistry(t.Context(), []swarm.Extent{{To: blob.Size}}, nil); !errors.Is(err, blobs.ErrDigestMismatch) {
		t.Errorf("a file of zeros: got %v, want %v", err, blobs.ErrDigestMismatch)
	}
}
