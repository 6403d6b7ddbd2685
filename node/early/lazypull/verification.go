package lazypull

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// verifyLocal checks the locally stored layers against their signed indexes, and returns the layers that are missing.
func (s *Starter) verifyLocal(ctx context.Context, all []*layer) (missing []*layer, err error) {
	packed := int64(0)
	for _, l := range all {
		s.mu.Lock()
		known := s.layers[l.ID]
		l.Whole = known != nil && known.Whole && known.isSame(l) && s.hasBlob(l.digest(), l.Size)
		s.mu.Unlock()
		switch {
		case l.Whole:
		case s.hasBlob(blobOf(l.Mount), blobSizeOf(l.Mount)):
			packed += l.PackedSize
		default:
			missing = append(missing, l)
		}
	}
	if packed > maxSyncUnpackBytes {
		return nil, fmt.Errorf("more than %s of its compressed layers are here already", units.Bytes(maxSyncUnpackBytes))
	}
	for _, l := range all {
		if !l.Whole && !slices.Contains(missing, l) {
			if err := s.verifyStored(ctx, l.Mount); err != nil {
				return nil, err
			}
			l.Whole = true
		}
	}
	return missing, nil
}

// checkProven returns an error unless the release of p may use those of its layers that are already stored. The others
// need no check, because each read is verified against the author's piece hashes.
func (s *Starter) checkProven(ctx context.Context, p *mountPlan, layers []*layer) error {
	signed := slices.Clone(p.Blobs)
	for _, l := range layers { // a tar may outlast its gzip file
		signed = append(signed, image.TorrentBlob{Digest: l.digest(), Size: l.Size, Infohash: l.Pieces})
	}
	gate := s.deps.Gates.ReleaseGate(signed)
	for _, l := range layers {
		if l.Whole && !gate.Allows(ctx, p.who, "", blobOf(l.Mount)) && !gate.Allows(ctx, p.who, "", l.digest()) {
			return errPieceMismatch
		}
	}
	return nil
}

func (l *layer) isSame(as *layer) bool { return l.Index == as.Index && l.Packed == as.Packed }

var (
	errMismatch      = errors.New("the layer is not what was signed")
	errIndexMismatch = fmt.Errorf("%w: it has other files than its index", errMismatch)
	errPieceMismatch = fmt.Errorf("%w: it has other bytes than its piece hashes", errMismatch)
)

// verifyStored is verifyLayer, but spares the node a tar if it has indexed the layer and the mount service makes its own.
func (s *Starter) verifyStored(ctx context.Context, m api.Mount) error {
	s.mu.Lock()
	serviceInflates := m.Chain != "" && m.Packed != "" && s.service.verdicts != nil
	s.mu.Unlock()
	t, isIndexed := s.deps.Indexer.SavedTar(blobOf(m))
	if serviceInflates && isIndexed &&
		t.Digest.String() == m.Digest && t.Size == m.Size && digest.FromBytes(t.Index).String() == m.Index {
		return nil
	}
	return s.verifyLayer(ctx, m)
}

// verifyLayer unpacks a local layer if necessary, and compares its tar with the signed index.
func (s *Starter) verifyLayer(ctx context.Context, m api.Mount) (err error) {
	if m.Packed != "" {
		err = s.unpack(ctx, m)
	}
	if err != nil {
		return err
	}
	tar := digest.Digest(m.Digest)
	if format, _, err := s.deps.Indexer.CompressionOf(tar); err != nil || format != layerindex.Uncompressed {
		return cmp.Or(err, errIndexMismatch)
	}
	found, err := s.server.metadataOf(ctx, tar)
	differs := err == nil && digest.FromBytes(found.index).String() != m.Index
	if differs || errors.Is(err, layerindex.ErrUnmountable) {
		return errIndexMismatch
	}
	return err
}

// watch polls until layer c is completely downloaded, from any source, or is no longer mounted.
func (s *Starter) watch(ctx context.Context, c *pendingLayer) {
	for !s.finishIfComplete(ctx, c) && s.isPending(c) && retry.Sleep(ctx, 200*time.Millisecond) {
	}
}

func (s *Starter) isPending(c *pendingLayer) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pending[c.digest] == c
}

// finishIfComplete checks a fully downloaded layer against its signed index, and marks it complete or broken. It
// reports whether it did either.
func (s *Starter) finishIfComplete(ctx context.Context, c *pendingLayer) bool {
	if _, err := s.deps.Blobs.Use(blobOf(c.Mount)); err != nil {
		return false
	}
	err := s.deps.Blobs.Sync(blobOf(c.Mount), c.digest) // moves the files to where the mount service looks
	if err == nil {
		err = s.verdictOn(c)
	}
	if errors.Is(err, errNoVerdict) {
		err = s.verifyPending(ctx, c)
	}
	if err == nil {
		if err := s.adoptMetadata(ctx, c); err != nil {
			s.log.Debug("cannot adopt the index of a layer", "digest", c.digest, "err", err)
		}
	}
	switch {
	case errors.Is(err, errVerdictDue):
		return false
	case err == nil, errors.Is(err, errMismatch):
		s.removePieces(c)
		s.finishLayer(c.digest, err)
	default: // for example, the disk is full
		s.log.Debug("a mounted layer cannot be compared with its index", "digest", c.digest, "err", err)
		retry.Sleep(ctx, maxBackoff)
		return false
	}
	return true
}

var (
	errNoVerdict  = errors.New("the mount service does not verify the layer")
	errVerdictDue = errors.New("the mount service is verifying the layer")
)

// verdictOn returns the mount service's verdict on c. The service inflates a compressed layer of containerd in any case,
// so the node needs no tar of it, unless another mount has the same layer.
func (s *Starter) verdictOn(c *pendingLayer) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	same := slices.DeleteFunc(slices.Collect(maps.Values(s.layers)), func(l *layer) bool { return l.digest() != c.digest })
	if len(same) != 1 || same[0].Chain == "" || same[0].Packed == "" || s.service.verdicts == nil || !s.service.isRunning() {
		return errNoVerdict
	}
	l := same[0]
	switch why, ok := s.service.verdicts[l.ID]; {
	case s.service.mounts[l.ID].State == api.MountFailed:
		return errNoVerdict
	case !ok || s.service.mounts[l.ID].Offered != l.Offered:
		return errVerdictDue
	case why != "":
		return fmt.Errorf("%w: %s", errMismatch, why)
	}
	return nil
}

func (s *Starter) verifyPending(ctx context.Context, c *pendingLayer) error {
	if err := s.rehash(ctx, c); err != nil {
		return err
	}
	if err := s.verifyLayer(ctx, c.Mount); err != nil {
		return err
	}
	return s.verifyPieces(ctx, c)
}

// verifyPieces compares the piece hashes, which verified what containers read, with the complete tar. The tar's digest
// says nothing about them: the download may have overwritten false pieces.
func (s *Starter) verifyPieces(ctx context.Context, c *pendingLayer) error {
	if c.layout == nil {
		return nil
	}
	f, err := s.deps.Blobs.Open(c.digest)
	if err != nil {
		return err
	}
	defer f.Close()
	err = metainfo.VerifyPieces(ctx, c.layout, f)
	if errors.Is(err, metainfo.ErrWrongPiece) {
		return errPieceMismatch
	}
	return err
}

// rehash verifies the digest of a completed layer, and deletes the layer on a mismatch. Pieces written outside the
// swarm were checked only against one author's piece hashes, and may have overwritten pieces that the swarm verified
// for another author's image.
func (s *Starter) rehash(ctx context.Context, c *pendingLayer) error {
	s.writeMu.Lock() // wait for piece writes in progress
	taken := c.received.Load()
	s.writeMu.Unlock()
	if _, err := s.deps.Blobs.Stat(c.digest); err != nil || taken == 0 || c.piecesKey() != c.digest {
		return nil // a tar is hashed when it is unpacked or downloaded
	}
	err := s.deps.Blobs.Verify(ctx, c.digest)
	if errors.Is(err, blobs.ErrDigestMismatch) {
		return errors.Join(errIndexMismatch, s.deps.Blobs.Delete(c.digest))
	}
	return err
}
