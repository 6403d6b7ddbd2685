package metainfo

import (
	"crypto/sha1"
	"errors"
	"hash"
	"slices"

	"github.com/opencontainers/go-digest"
)

// ErrUnexpectedSize means that a [LayerHasher] did not hash pieces of the length that the layer's size calls for.
var ErrUnexpectedSize = errors.New("the layer's size is outside of the expected range")

// A LayerHasher computes a layer's SHA-256 digest and info dict in one pass, without knowing the exact size. The piece
// length depends on the size, so it hashes pieces of each length that is still possible.
type LayerHasher struct {
	states     *States
	candidates []*pieceStream
}

// NewLayerHasher returns a LayerHasher for a layer of minSize to maxSize bytes.
func NewLayerHasher(minSize, maxSize int64) *LayerHasher {
	h := &LayerHasher{states: NewStates(digest.SHA256)}
	for length := PieceLength(minSize); length <= PieceLength(maxSize); length *= 4 {
		h.candidates = append(h.candidates, &pieceStream{length: length, hash: sha1.New()})
	}
	return h
}

// Write hashes the layer's next bytes. It never fails.
func (h *LayerHasher) Write(b []byte) (int, error) {
	h.candidates = slices.DeleteFunc(h.candidates, func(p *pieceStream) bool { return p.length < PieceLength(h.states.n) })
	for _, p := range h.candidates {
		p.write(b)
	}
	return h.states.Write(b)
}

// Digest returns the digest of the bytes written.
func (h *LayerHasher) Digest() digest.Digest { return digest.NewDigest(digest.SHA256, h.states) }

// Info returns the same info dict as [BuildLayer] does for the bytes written, or [ErrUnexpectedSize].
func (h *LayerHasher) Info() ([]byte, error) {
	size, name := h.states.n, h.Digest().Encoded()
	if size == 0 {
		return nil, ErrEmpty
	}
	i := slices.IndexFunc(h.candidates, func(p *pieceStream) bool { return p.length == PieceLength(size) })
	if i < 0 {
		return nil, ErrUnexpectedSize
	}
	p := h.candidates[i]
	head, _ := statesHead(name, size)
	info, _, err := finishInfo(layerHead(name, size), slices.Concat(p.sums, p.hash.Sum(nil), head, h.states.pieceStates()))
	return info, err
}

// pieceStream hashes a stream in pieces of one length.
type pieceStream struct {
	length int64
	sums   []byte    // of all pieces but the last
	hash   hash.Hash // of the last piece
	filled int64     // bytes in the last piece
}

func (p *pieceStream) write(b []byte) {
	for len(b) > 0 {
		if p.filled == p.length {
			p.sums, p.filled = p.hash.Sum(p.sums), 0
			p.hash.Reset()
		}
		n := min(int64(len(b)), p.length-p.filled)
		p.hash.Write(b[:n])
		b, p.filled = b[n:], p.filled+n
	}
}
