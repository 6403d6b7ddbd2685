package metainfo

// This file compares a complete file with the piece hashes that verified its parts while it arrived.

import (
	"cmp"
	"context"
	"io"
)

// VerifyPieces returns [ErrWrongPiece] unless every hash in layout that could have accepted a piece matches f.
func VerifyPieces(ctx context.Context, layout *Layout, f io.ReaderAt) error {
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
