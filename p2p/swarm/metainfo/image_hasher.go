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

// An ImageHasher builds an image torrent. It hashes files as they are streamed through File and reads only the
// remainder in Finish, which avoids a second pass over the image. It hashes nothing once another node's info dict has
// been adopted with the Believe method. It is safe for concurrent use.
type ImageHasher struct {
	name  string
	files []Source
	spans []Span
	size  int64
	piece int64

	trustedInfo atomic.Pointer[[]byte] // info dict adopted from another node, or nil

	mu     sync.Mutex
	hashes []byte // concatenated piece hashes; guarded by mu
	known  []bool // whether each piece is hashed; guarded by mu
}

// NewImageHasher returns an ImageHasher for the complete list of an image's files. It reads no data yet.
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

// Believe adopts an info dict from another node instead of computing it. It returns ErrBadInfo unless names, sizes and
// order match the files. Piece hashes are not checked here; a seeder checks each piece before serving it.
func (h *ImageHasher) Believe(info []byte) error {
	if err := checkInfo(info, imageHead(h.name, h.files), h.size, nil, 0); err != nil {
		return err
	}
	h.trustedInfo.Store(&info)
	return nil
}

// File returns a writer that computes piece hashes from the content of file i. The hashes enter the torrent only after
// the caller confirms them with PassingFile.Keep.
func (h *ImageHasher) File(i int) *PassingFile {
	from := h.spans[i].Offset
	first := (from + h.piece - 1) / h.piece // first piece that starts in this file
	return &PassingFile{
		h: h, left: h.spans[i].Size, skip: min(first*h.piece-from, h.spans[i].Size), first: first, sum: sha1.New(),
	}
}

// A PassingFile is a writer that hashes the pieces lying entirely within one file. ImageHasher.Finish reads the pieces
// that span files.
type PassingFile struct {
	h      *ImageHasher
	left   int64 // bytes not yet written
	skip   int64 // leading bytes whose piece starts in an earlier file
	first  int64 // index of the first piece that starts in this file
	sum    hash.Hash
	filled int64 // bytes of the current piece written to sum
	hashes []byte
}

var errPassedEnd = errors.New("more bytes than the file has")

// Write hashes the next bytes of the file. It does not retain b.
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

// Pass skips the next n bytes of the file if the piece hashes are already known from another node (see
// ImageHasher.Believe). Otherwise it returns false, and the caller must write the bytes.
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

// Keep confirms that the written data is the file's content and commits its hashes. Without Keep, or after an
// incomplete write, ImageHasher.Finish reads the file.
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

// Finish reads and hashes the remaining pieces and returns the info dict and infohash. progress, if not nil, is called
// with the bytes hashed.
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

// readRest hashes the pieces that have no hash yet, on all cores.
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

// bytesOf returns the total size of n pieces starting at index first.
func (h *ImageHasher) bytesOf(first, n int) int64 {
	return min(int64(n)*h.piece, h.size-int64(first)*h.piece)
}

func (h *ImageHasher) knownPieces() []bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]bool(nil), h.known...)
}
