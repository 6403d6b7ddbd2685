// Package piecehash compares a complete file with the piece hashes that verified its parts while it arrived.
package piecehash

import (
	"cmp"
	"context"
	"io"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Verify returns [metainfo.ErrWrongPiece] unless every hash in layout that could have accepted a piece matches f.
func Verify(ctx context.Context, layout *metainfo.Layout, f io.ReaderAt) error {
	for piece := range layout.NumPieces() {
		off, n := layout.Extent(piece)
		_, err := layout.Verify(piece, io.NewSectionReader(f, off, n))
		if err == nil && piece == layout.NumPieces()-1 { // Verify accepts the last piece by either hash
			err = layout.VerifySHA1(piece, io.NewSectionReader(f, off, n))
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}
