package chunks

import (
	"errors"
	"io"
	"slices"
)

const (
	// Resembles reads sampleCount samples of sampleSize bytes from an old layer.
	sampleCount = 32
	sampleSize  = 256 << 10
	// minSampledSize is the layer size from which sampling is much faster than chunking the whole layer.
	minSampledSize = 4 * sampleCount * sampleSize
)

var errSeen = errors.New("there is one")

// Resembles samples an old layer and reports whether it may contain wanted chunks. It usually detects a common range
// longer than 1/30 of the old layer. It returns true for small layers and on read errors.
func (w *Wanted) Resembles(old io.ReaderAt, size int64) bool {
	if size < minSampledSize {
		return true
	}
	buf := make([]byte, sampleSize)
	for i := range int64(sampleCount) {
		at := size / sampleCount * i / tarBlock * tarBlock // align to a possible tar header
		err := cut(io.NewSectionReader(old, at, sampleSize), buf, func(b []byte) error {
			if w.has(Chunk{Hash: Sum(b), Len: uint32(len(b))}) {
				return errSeen
			}
			return nil
		})
		if err != nil {
			return true
		}
	}
	return false
}

func (w *Wanted) has(c Chunk) bool {
	_, ok := slices.BinarySearchFunc(w.order, c, func(i int32, c Chunk) int { return compare(w.list[i], c) })
	return ok
}
