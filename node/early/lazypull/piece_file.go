package lazypull

import (
	"context"
	"os"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// Anybody can make the node download any digest, and clients and neighbours read that partial file meanwhile. With
// sendfile they even get bytes that are written after their access was checked. So pieces and unpacked tars go to the
// partial file of a secret digest. Only an uncompressed layer of a release shares its file, with the swarm.

// secretKey returns a digest for m's tar that no manifest can name.
func (s *Starter) secretKey(m api.Mount) digest.Digest { return digest.FromString(s.secret + m.Digest) }

// choosePiecesFile sets where the pieces of the missing layer l will be.
func (s *Starter) choosePiecesFile(l *layer) {
	if l.Claim != nil || l.Packed != "" {
		l.SecretKey = s.secretKey(l.Mount)
	}
}

// piecesKeyOf returns the digest whose partial file holds the pieces that containers have read of m. A layer that an
// earlier version has mounted keeps its file, because the mount service has saved the path.
func piecesKeyOf(m api.Mount, claim []byte, secretKey digest.Digest) digest.Digest {
	if secretKey != "" {
		return secretKey
	}
	tar := digest.Digest(m.Digest)
	if claim == nil || m.Packed != "" {
		return tar
	}
	reversed := []byte(tar.Encoded())
	slices.Reverse(reversed)
	return digest.NewDigestFromEncoded(tar.Algorithm(), string(reversed))
}

func (l *layer) piecesKey() digest.Digest        { return piecesKeyOf(l.Mount, l.Claim, l.SecretKey) }
func (c *pendingLayer) piecesKey() digest.Digest { return piecesKeyOf(c.Mount, c.claim, c.secretKey) }

// requiredBlobs returns the files for which l needs disk space.
func (l *layer) requiredBlobs() []blobs.Want { return requiredBlobsOf(l.Mount, l.piecesKey()) }

// reserve reserves the disk space for st's layers. Files of pieces have their own reservations, which end earlier.
func (s *Starter) reserve(ctx context.Context, st *lazyFetch, layers []*layer) error {
	var wants []blobs.Want
	for _, l := range layers {
		wants = append(wants, slices.DeleteFunc(l.requiredBlobs(), func(w blobs.Want) bool {
			return w.Digest == l.SecretKey
		})...)
	}
	release, err := s.deps.Blobs.ReserveCached(ctx, wants...)
	if err != nil {
		return err
	}
	pending := slices.Clone(st.pending)
	st.release = sync.OnceFunc(func() {
		release()
		for _, c := range pending {
			c.unreserve()
		}
	})
	for _, c := range pending {
		if c.secretKey == "" {
			continue
		}
		unreserve, err := s.deps.Blobs.ReserveCached(ctx, blobs.Want{Digest: c.secretKey, Size: c.Size + c.points.recordsSize()})
		if err != nil {
			st.release()
			return err
		}
		c.unreserve = sync.OnceFunc(unreserve)
	}
	return nil
}

// removePieces deletes the separate file of pieces that the stored layer c may have.
func (s *Starter) removePieces(c *pendingLayer) {
	if key := c.piecesKey(); key != c.digest {
		s.writeMu.Lock()
		defer s.writeMu.Unlock()
		_ = os.Remove(s.deps.Blobs.Partial(key)) // on failure, garbage collection removes it
		c.unreserve()
	}
}

// hasNameableFile reports whether an earlier version has put l's pieces where another blob would be downloaded.
func (l *layer) hasNameableFile() bool {
	return l.isPending() && l.SecretKey == "" && l.piecesKey() != blobOf(l.Mount)
}

// lockNameableFiles makes the downloads of those blobs wait. It runs before any download.
func (s *Starter) lockNameableFiles() {
	for _, l := range s.layers {
		if !l.hasNameableFile() {
			continue
		}
		key := l.piecesKey()
		unlock, ok := s.deps.BlobLock.TryLock(key.String())
		if !ok {
			continue // another mount has the same layer
		}
		s.nameable[l.digest()] = func() {
			s.writeMu.Lock()
			defer s.writeMu.Unlock()
			_ = os.Remove(s.deps.Blobs.Partial(key)) // if it stays, its origin lets nobody read it
			unlock()
		}
	}
}

// releaseNameableFiles deletes and unlocks the files of the layers that are not pending. The caller holds mu.
func (s *Starter) releaseNameableFiles(pending map[digest.Digest]bool) {
	for d, release := range s.nameable {
		if !pending[d] {
			delete(s.nameable, d)
			s.spawn(release)
		}
	}
}
