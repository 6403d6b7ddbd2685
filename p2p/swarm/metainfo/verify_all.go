package metainfo

import (
	"bytes"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/lanes"
)

// A Whole is a complete piece in memory. VerifyAll sets Digest and Err.
type Whole struct {
	Layout *Layout
	Piece  int
	Data   []byte
	Digest digest.Digest
	Err    error
}

// VerifyAll is like calling Layout.Verify for each piece, but faster, because it uses multi-buffer hashing.
func VerifyAll(pieces []*Whole) {
	var together []*Whole
	var all []lanes.Lane
	for _, w := range pieces {
		alg, _ := AlgorithmOf(w.Layout.Name)
		_, n := w.Layout.Extent(w.Piece)
		if w.Layout.states == nil || alg != digest.SHA256 || w.Piece+1 == w.Layout.NumPieces() || int64(len(w.Data)) != n {
			w.Digest, w.Err = w.Layout.Verify(w.Piece, bytes.NewReader(w.Data))
			continue
		}
		together = append(together, w)
		all = append(all, lanes.Lane{State: slices.Clone(w.Layout.state(w.Piece, alg)), Data: w.Data})
	}
	lanes.SHA256(all)
	for i, w := range together {
		if !bytes.Equal(all[i].State, w.Layout.state(w.Piece+1, digest.SHA256)) {
			w.Err = ErrWrongPiece
		}
	}
}
