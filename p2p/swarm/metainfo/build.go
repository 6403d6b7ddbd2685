package metainfo

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"io"

	"golang.org/x/sync/errgroup"
)

// ErrEmpty means that the content is empty and so cannot be a torrent. Callers serve such content by other means.
var ErrEmpty = errors.New("nothing to share: content is empty")

// BuildLayer reads exactly size bytes and returns the layer torrent's info dict and infohash. name is the hex digest
// of the content and is not verified. known, if not nil, is the hash that computed the digest, and saves a hashing
// pass.
func BuildLayer(ctx context.Context, name string, size int64, r io.Reader, known *States) (info []byte, ih Infohash, err error) {
	if size == 0 {
		return nil, Infohash{}, ErrEmpty
	}
	if size < 0 || name == "" {
		return nil, Infohash{}, fmt.Errorf("building layer torrent: name %q, size %d", name, size)
	}
	alg, named := AlgorithmOf(name)
	var unseen *States
	if named && (known == nil || known.alg != alg || known.n != size) {
		known = NewStates(alg)
		unseen = known
	}
	hashes, err := hashLayer(ctx, r, size, unseen)
	if err != nil {
		return nil, Infohash{}, fmt.Errorf("building layer torrent %s: %w", name, err)
	}
	if named {
		head, _ := statesHead(name, size)
		hashes = append(append(hashes, head...), known.pieceStates()...)
	}
	return finishInfo(layerHead(name, size), hashes)
}

// BuildImage reads all files and returns the image torrent's info dict and infohash. progress, if not nil, is called
// with the bytes hashed.
func BuildImage(ctx context.Context, name string, files []Source, progress func(done, total int64)) (info []byte, ih Infohash, err error) {
	h, err := NewImageHasher(name, files)
	if err != nil {
		return nil, Infohash{}, err
	}
	return h.Finish(ctx, progress)
}

// finishInfo completes a bencoded info dict and returns it with its infohash. head is the encoded dict up to the piece
// hashes, and hashes is the rest without the closing "e".
func finishInfo(head, hashes []byte) ([]byte, Infohash, error) {
	info := append(append(head, hashes...), 'e')
	if len(info) > MaxInfo {
		return nil, Infohash{}, fmt.Errorf("info dict of %d bytes is longer than %d", len(info), MaxInfo)
	}
	return info, InfohashOf(info), nil
}

// hashLayer reads size bytes from r and returns the concatenated SHA-1 piece hashes. If unseen is not nil, the data is
// also written to it, to record the layer digest's intermediate states in the same pass.
func hashLayer(ctx context.Context, r io.Reader, size int64, unseen *States) (sums []byte, err error) {
	if at, ok := r.(fileLike); ok {
		if from, err := at.Seek(0, io.SeekCurrent); err == nil {
			return hashFile(ctx, io.NewSectionReader(at, from, size+1), size, unseen)
		}
	}
	if unseen != nil {
		r = io.TeeReader(r, unseen)
	}
	for done := int64(0); done < size; {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		h := sha1.New()
		n, err := io.CopyN(h, r, min(PieceLength(size), size-done))
		if done += n; err != nil {
			return nil, fmt.Errorf("reading at byte %d of %d: %w", done, size, eofIsUnexpected(err))
		}
		sums = h.Sum(sums)
	}
	return sums, checkEnd(r, size)
}

// fileLike is a reader with random access, which allows parallel hashing.
type fileLike interface {
	io.ReaderAt
	io.Seeker
}

func hashFile(ctx context.Context, r *io.SectionReader, size int64, unseen *States) ([]byte, error) {
	sums := make([]byte, numPieces(size)*sha1.Size)
	g, gctx := errgroup.WithContext(ctx)
	if unseen != nil {
		g.Go(func() error {
			for off := int64(0); off < size && gctx.Err() == nil; off += blockSize {
				if _, err := io.Copy(unseen, io.NewSectionReader(r, off, min(blockSize, size-off))); err != nil {
					return fmt.Errorf("reading at byte %d of %d: %w", off, size, err)
				}
			}
			return gctx.Err()
		})
	}
	g.Go(func() error {
		all := pieceHasher{r, size, PieceLength(size)}
		return all.sums(gctx, func(int) bool { return false }, func(first int, some []byte) { copy(sums[first*sha1.Size:], some) })
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return sums, checkEnd(io.NewSectionReader(r, size, 1), size)
}

// checkEnd returns an error unless r is at EOF.
func checkEnd(r io.Reader, size int64) error {
	if n, err := io.ReadFull(r, make([]byte, 1)); n != 0 {
		return fmt.Errorf("more than %d bytes", size)
	} else if err != io.EOF {
		return fmt.Errorf("reading past byte %d: %w", size, err)
	}
	return nil
}

func eofIsUnexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
