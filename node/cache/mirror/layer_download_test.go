package mirror

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/registrytest"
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
	r, client := registrytest.New(t), upstream.New(upstream.Config{})
	defer client.Close()
	r.Blobs[blob.Digest.String()] = make([]byte, blob.Size)
	f.Puller.goOnline(client)
	l.ref = upstream.Ref{Host: r.Host, Repo: "org/app", Digest: blob.Digest}
	want := f.Puller.deps.Site.Want(blob, f.Puller.termsFor(local, l.ref, blob), l.partial)
	if err := l.download(t.Context(), want); !errors.Is(err, blobs.ErrDigestMismatch) {
		t.Errorf("a file of zeros: got %v, want %v", err, blobs.ErrDigestMismatch)
	}
}

// Neighbours' bytes in the partial file of an earlier release are kept, and stay hidden from clients.
func TestPartialFileOfEarlierRelease(t *testing.T) {
	t.Parallel()
	f, blob := newFixture(t), image.Descriptor{Digest: digest.FromString("layer"), Size: 1 << 20}
	mark := func(tx kv.Txn) error { return tx.Set(unverifiedKey+blob.Digest.String(), nil) }
	err := errors.Join(f.Store.Upstream().Update(mark), os.WriteFile(f.Blobs.Partial(blob.Digest), make([]byte, 9), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	l := &layerDownload{blobRequest: blobRequest{puller: f.Puller, desc: blob}}
	l.partial = f.Transfers.PartialBlobs.Acquire(blob.Digest, blob.Size)
	for range 2 { // the second time without the mark
		file, saved, err := l.openPartial()
		if err != nil || saved.Have.End(0) != 9 || len(saved.Trusted) > 0 {
			t.Fatalf("got %v, %v", saved, err)
		}
		_ = file.Close()
	}
}
