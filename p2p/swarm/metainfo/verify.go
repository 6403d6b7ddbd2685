package metainfo

import (
	"bytes"
	"crypto/sha1"
	"errors"
	"hash"
	"io"
	"sync"

	"github.com/anacrolix/torrent/metainfo"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/lanes"
)

// ErrWrongPiece means that a piece failed verification. Returning an error instead of a wrong hash keeps anacrolix
// from banning by IP, which panics for peers without an IP. Package swarm bans peers itself.
var ErrWrongPiece = errors.New("piece does not match its hash")

// blockSize is how much of a file is read at once to be hashed.
const blockSize = 256 << 10

var blockPool = sync.Pool{New: func() any { b := make([]byte, blockSize); return &b }}

// Verify hashes a piece and returns ErrWrongPiece if it does not match the info dict.
//
// A layer's piece is hashed with the layer's digest algorithm, from the recorded state before it to the state after
// it. Verifying all pieces, in any order, thus verifies the digest without SHA-1 or a second pass. For the last piece,
// Verify returns the resulting digest. If that differs from the torrent's name, the piece is checked by SHA-1 instead,
// because the torrent may describe other content.
func (l *Layout) Verify(piece int, b io.ReaderAt) (digest.Digest, error) {
	if l.states == nil {
		return "", l.VerifySHA1(piece, b)
	}
	off, n := l.Extent(piece)
	alg, _ := AlgorithmOf(l.Name)
	h := resumeHash(alg, l.state(piece, alg), off)
	if err := hashAll(h, b, n); err != nil {
		return "", err
	}
	if piece+1 < l.NumPieces() {
		if !bytes.Equal(lanes.StateOf(h), l.state(piece+1, alg)) {
			return "", ErrWrongPiece
		}
		return "", nil
	}
	got := digest.NewDigest(alg, h)
	if got.Encoded() != l.Name {
		return got, l.VerifySHA1(piece, b)
	}
	return got, nil
}

// state returns the layer's hash state at the start of a piece.
func (l *Layout) state(piece int, alg digest.Algorithm) []byte {
	if piece == 0 {
		return lanes.StateOf(alg.Hash())
	}
	return l.states[(piece-1)*alg.Size():][:alg.Size()]
}

// VerifySHA1 checks a piece against its SHA-1 hash, as standard clients do, and returns ErrWrongPiece on a mismatch.
func (l *Layout) VerifySHA1(piece int, b io.ReaderAt) error {
	_, n := l.Extent(piece)
	h := sha1.New()
	if err := hashAll(h, b, n); err != nil {
		return err
	}
	if metainfo.Hash(h.Sum(nil)) != l.Hash(piece) {
		return ErrWrongPiece
	}
	return nil
}

// hashAll writes the first n bytes of b to h.
func hashAll(h hash.Hash, b io.ReaderAt, n int64) error {
	buf := blockPool.Get().(*[]byte)
	defer blockPool.Put(buf)
	got, err := io.CopyBuffer(h, io.NewSectionReader(b, 0, n), *buf)
	if err == nil && got < n {
		err = io.ErrUnexpectedEOF
	}
	return err
}
