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

// ErrWrongPiece is what a piece that does not hash right ends with. That it is
// an error, not just another hash, keeps anacrolix from banning by IP address
// (which panics for peers that have none): blame is the swarm's own.
var ErrWrongPiece = errors.New("piece does not match its hash")

// blockSize is how much of a file is read at once to be hashed.
const blockSize = 256 << 10

var blockPool = sync.Pool{New: func() any { b := make([]byte, blockSize); return &b }}

// Verify hashes the bytes of a piece; ErrWrongPiece, if they are not what the info dict
// says.
//
// A piece of a layer is hashed by the hash that names the layer, from the state that
// the info dict gives for its beginning to the one at its end. If all pieces are right,
// these are the steps from the first byte to the digest, made in any order: the whole
// needs no hashing of its own, and no SHA-1. With the last piece comes the digest. It
// may be another than the name, of a torrent that is of something else altogether; then
// that piece is right by its SHA-1.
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

// state is that of a layer's hash before a piece.
func (l *Layout) state(piece int, alg digest.Algorithm) []byte {
	if piece == 0 {
		return lanes.StateOf(alg.Hash())
	}
	return l.states[(piece-1)*alg.Size():][:alg.Size()]
}

// VerifySHA1 hashes the bytes of a piece as ordinary clients do; ErrWrongPiece, if they
// are not what the info dict says.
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

// hashAll hashes n bytes from the first on.
func hashAll(h hash.Hash, b io.ReaderAt, n int64) error {
	buf := blockPool.Get().(*[]byte)
	defer blockPool.Put(buf)
	got, err := io.CopyBuffer(h, io.NewSectionReader(b, 0, n), *buf)
	if err == nil && got < n {
		err = io.ErrUnexpectedEOF
	}
	return err
}
