package lazypull

import (
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
)

// piecesKeyOf returns the digest whose partial file holds the pieces that containers have read of m. That is usually
// the tar's. But an uncompressed layer of another registry is downloaded into that file, and clients and members read
// it meanwhile. Pieces that rest on a claim must not get there, and the download may discard the file at any time. So
// they are kept under the reversed digest, which no known content has.
func piecesKeyOf(m Mount, claim []byte) digest.Digest {
	tar := digest.Digest(m.Digest)
	if claim == nil || m.Packed != "" {
		return tar
	}
	reversed := []byte(tar.Encoded())
	slices.Reverse(reversed)
	return digest.NewDigestFromEncoded(tar.Algorithm(), string(reversed))
}

func (l *layer) piecesKey() digest.Digest        { return piecesKeyOf(l.Mount, l.Claim) }
func (c *pendingLayer) piecesKey() digest.Digest { return piecesKeyOf(c.Mount, c.claim) }

// requiredBlobs returns the files for which l needs disk space.
func (l *layer) requiredBlobs() []blobs.Want {
	wants := l.Mount.requiredBlobs()
	if key := l.piecesKey(); key != l.digest() {
		wants = append(wants, blobs.Want{Digest: key, Size: l.Size})
	}
	return wants
}

// removePieces deletes the separate file of pieces that the stored layer c may have.
func (s *Starter) removePieces(c *pendingLayer) {
	if key := c.piecesKey(); key != c.digest {
		s.writeMu.Lock()
		defer s.writeMu.Unlock()
		_ = os.Remove(s.deps.Blobs.Partial(key)) // on failure, garbage collection removes it
	}
}
