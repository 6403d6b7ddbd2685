package site

import (
	"context"
	"io"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// maxCorruptAttempts is how many neighbours may fail to send a manifest or index before the registry is asked.
const maxCorruptAttempts = 3

// DownloadDocument downloads and verifies a small blob. It returns nil if no neighbour delivers it.
func (w *Want) DownloadDocument(ctx context.Context) ([]byte, access.Origin) {
	for range maxCorruptAttempts {
		part := w.OpenFromNeighbour(ctx, 0)
		if part == nil {
			break
		}
		b, err := io.ReadAll(io.LimitReader(part, image.MaxManifest+1))
		_ = part.Close() // read-only
		if err == nil && int64(len(b)) == part.Size && w.blob.Digest.Algorithm().FromBytes(b) == w.blob.Digest {
			part.markVerified()
			w.site.deps.Credit(part.Peer, part.Size)
			return b, part.Origin
		}
		if err == nil {
			part.markCorrupt()
		} else {
			part.markBroken(err)
		}
	}
	return nil, access.Origin{}
}

// SetUpstreamDown records whether the registry is unreachable.
func (w *Want) SetUpstreamDown(isDown bool) { w.upstreamDown = isDown }

// Withdraw ends w, and returns a Want for the same document of which neighbours learn nothing.
func (w *Want) Withdraw() *Want {
	w.End()
	return w.site.newWant(w.blob, w.terms, nil)
}
