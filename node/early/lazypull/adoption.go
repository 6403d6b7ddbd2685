package lazypull

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxAdoptedGap limits how much of a tar this node may have to inflate to serve a piece from adopted anchors, in bytes.
const maxAdoptedGap = 64 << 20

var errFewAnchors = errors.New("too few resume points have arrived")

// adoptMetadata saves the holder's description of c, which the complete layer has confirmed. This node can then serve c
// without inflating it. After an error, the first request has the layer indexed.
func (s *Starter) adoptMetadata(ctx context.Context, c *pendingLayer) error {
	format, _, err := s.deps.Indexer.CompressionOf(blobOf(c.Mount))
	if err != nil || c.points == nil || format == layerindex.Zstd {
		return err
	}
	t := &seed.Tar{Digest: c.digest, Size: c.Size, Adopted: c.points.Points, Ends: c.points.Ends}
	if t.Index, err = s.deps.Content.ReadBlob(digest.Digest(c.Index), layerindex.MaxSize); err != nil {
		return err
	}
	if t.Info, err = s.deps.Content.ReadBlob(c.info, metainfo.MaxInfo); err != nil {
		return err
	}
	if own := claimAbout(blobOf(c.Mount), t); own.Index.String() != c.Index || own.Pieces != c.Pieces {
		return errors.New("the stored index is damaged")
	}
	var windows []byte
	var last, gap int64
	for i, p := range c.points.Points {
		if w, ok := c.points.window(i); ok {
			p.Window, gap, last = int64(len(windows)), max(gap, p.Out-last), p.Out
			t.Places, windows = append(t.Places, p), append(windows, w...)
		}
	}
	if c.Packed != "" && max(gap, c.Size-last) > maxAdoptedGap {
		return errFewAnchors
	}
	return s.deps.Indexer.AdoptTar(ctx, blobOf(c.Mount), t, windows)
}

// forgetAdopted makes the next request index layer d, if its resume points are another node's.
func (s *Starter) forgetAdopted(d digest.Digest) {
	if wasAdopted := s.deps.Indexer.ForgetAdopted(d); wasAdopted {
		s.server.dropMetadata(d)
	}
}
