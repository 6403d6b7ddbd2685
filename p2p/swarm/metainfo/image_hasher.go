package metainfo

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"hash"
	"sync"
	"sync/atomic"
)

// An ImageHasher derives an image torrent from files of which some pass by
// while they arrive and the others are read at the end, so that an image need
// not be read once more when it is whole. With Believe it hashes nothing. It is
// safe for concurrent use.
type ImageHasher struct {
	name  string
	files []Source
	spans []Span
	size  int64
	piece int64

	trustedInfo atomic.Pointer[[]byte] // an info dict

	mu     sync.Mutex
	hashes []byte // guarded by mu; of all pieces
	known  []bool // guarded by mu; by piece
}

// NewImageHasher takes all files of the image; their bytes are not looked at yet.
func NewImageHasher(name string, files []Source) (*ImageHasher, error) {
	if err := checkFiles(files); err != nil {
		return nil, fmt.Errorf("building image torrent %s: %w", name, err)
	}
	size := totalSize(files)
	n := numPieces(size)
	return &ImageHasher{
		name: name, files: files, spans: spans(files), size: size, piece: PieceLength(size),
		hashes: make([]byte, n*sha1.Size), known: make([]bool, n),
	}, nil
}

// Believe takes the info dict from somebody else instead of deriving it. That
// names, sizes and order are those of the files is checked here, else it is an
// ErrBadInfo; that its piece hashes are those of their bytes is not. Whoever
// seeds it finds that out, piece by piece, before the first byte is served.
func (h *ImageHasher) Believe(info []byte) error {
	if err := checkInfo(info, imageHead(h.name, h.files), h.size, nil, 0); err != nil {
		return err
	}
	h.trustedInfo.Store(&info)
	return nil
}

// File takes the bytes of file i, in order from the first, as they arrive. They
// count once Keep is called.
func (h *ImageHasher) File(i int) *PassingFile {
	from := h.spans[i].Offset
	first := (from + h.piece - 1) / h.piece // that begins in this file
	return &PassingFile{
		h: h, left: h.spans[i].Size, skip: min(first*h.piece-from, h.spans[i].Size), first: first, sum: sha1.New(),
	}
}

// A PassingFile hashes the pieces that lie in one file whole. What it shares
// with its neighbours is read at the end.
type PassingFile struct {
	h      *ImageHasher
	left   int64 // bytes to come
	skip   int64 // of these, that belong to a piece which begins in an earlier file
	first  int64 // the first piece
	sum    hash.Hash
	filled int64 // bytes in sum
	hashes []byte
}

var errPassedEnd = errors.New("more bytes than the file has")

// Write never keeps b.
func (f *PassingFile) Write(b []byte) (int, error) {
	if int64(len(b)) > f.left {
		return 0, errPassedEnd
	}
	n := len(b)
	f.left -= int64(n)
	if f.h.trustedInfo.Load() != nil {
		return n, nil
	}
	skipped := min(f.skip, int64(n))
	f.skip -= skipped
	for b = b[skipped:]; len(b) > 0; {
		part := b[:min(int64(len(b)), f.h.piece-f.filled)]
		f.sum.Write(part)
		f.filled += int64(len(part))
		b = b[len(part):]
		if f.filled == f.h.piece {
			f.flush()
		}
	}
	return n, nil
}

// Pass passes over n bytes that need not be written, for nothing is hashed once an info
// dict is believed; false: they are wanted.
func (f *PassingFile) Pass(n int64) bool {
	if n > f.left || f.h.trustedInfo.Load() == nil {
		return false
	}
	f.left -= n
	return true
}

func (f *PassingFile) flush() {
	f.hashes = f.sum.Sum(f.hashes)
	f.sum.Reset()
	f.filled = 0
}

// Keep says that what passed by is what the file holds. Without it, or when less
// than the whole passed by, the file is read at the end.
func (f *PassingFile) Keep() {
	h := f.h
	if f.left > 0 || h.trustedInfo.Load() != nil {
		return
	}
	end := (f.first+int64(len(f.hashes)/sha1.Size))*h.piece + f.filled
	if f.filled > 0 && end == h.size {
		f.flush() // the last piece of the image is short
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	copy(h.hashes[f.first*sha1.Size:], f.hashes)
	for i := range len(f.hashes) / sha1.Size {
		h.known[f.first+int64(i)] = true
	}
}

// Finish reads and hashes what did not pass by, and gives the info dict and
// infohash. progress may be nil; it hears of bytes hashed.
func (h *ImageHasher) Finish(ctx context.Context, progress func(done, total int64)) (info []byte, ih Infohash, err error) {
	if b := h.trustedInfo.Load(); b != nil {
		return *b, InfohashOf(*b), nil
	}
	if err := h.readRest(ctx, progress); err != nil {
		return nil, Infohash{}, fmt.Errorf("building image torrent %s: %w", h.name, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return finishInfo(imageHead(h.name, h.files), h.hashes)
}

// readRest hashes on all cores.
func (h *ImageHasher) readRest(ctx context.Context, progress func(done, total int64)) error {
	known := h.knownPieces()
	var done int64
	told := func(first, n int) {
		if done += h.bytesOf(first, n); progress != nil {
			progress(done, h.size)
		}
	}
	for i := range known {
		if known[i] {
			told(i, 1)
		}
	}
	files := NewFiles(h.files)
	defer files.Close()
	return pieceHasher{files, h.size, h.piece}.sums(ctx, func(i int) bool { return known[i] }, func(first int, sums []byte) {
		h.mu.Lock()
		copy(h.hashes[first*sha1.Size:], sums)
		for i := range len(sums) / sha1.Size {
			h.known[first+i] = true
		}
		h.mu.Unlock()
		told(first, len(sums)/sha1.Size)
	})
}

// bytesOf is how long n pieces are.
func (h *ImageHasher) bytesOf(first, n int) int64 {
	return min(int64(n)*h.piece, h.size-int64(first)*h.piece)
}

func (h *ImageHasher) knownPieces() []bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]bool(nil), h.known...)
}
