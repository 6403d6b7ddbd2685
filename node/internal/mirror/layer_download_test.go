package mirror

import (
	"errors"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// A download must not succeed, and so give the blob its origin, because somebody else has stored that blob.
func TestWrongBytesDoNotAdoptAStoredBlob(t *testing.T) {
	t.Parallel()
	f, secret := newFixture(t), "pushed meanwhile"
	blob := image.Descriptor{Digest: digest.FromString(secret), Size: int64(len(secret))}
	if err := f.Blobs.Put(t.Context(), blob.Digest, blob.Size, strings.NewReader(secret)); err != nil {
		t.Fatal(err)
	}
	l := &layerDownload{blobRequest: blobRequest{puller: f.Puller, desc: blob}}
	l.transfer, l.partial = l.beginTransfer(false), f.Transfers.PartialBlobs.Acquire(blob.Digest, blob.Size)
	r, client := newRegistry(t), upstream.New(upstream.Config{})
	defer client.Close()
	r.blobs[blob.Digest.String()] = make([]byte, blob.Size)
	f.Puller.deps.Registries, l.ref = access.RegistriesOf(client), upstream.Ref{Host: r.host, Repo: "org/app", Digest: blob.Digest}
	want := f.Puller.deps.Site.Want(blob, termsWith(nil), l.partial)
	if err := l.download(t.Context(), want); !errors.Is(err, blobs.ErrDigestMismatch) {
		t.Errorf("a file of zeros: got %v, want %v", err, blobs.ErrDigestMismatch)
	}
}
