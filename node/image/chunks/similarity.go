package chunks

import (
	"errors"
	"io"
	"slices"
)

const (
	// sampleCount is the number of samples, each of sampleSize bytes, that Resembles reads from a local layer to guess
	// whether it shares data with the layer being downloaded.
	sampleCount = 32
	sampleSize  = 256 << 10
	// minSampledSize is the size in bytes of the smallest local layer that is sampled to guess whether it has reusable
	// chunks. For smaller layers, sampling is not much faster than reading them whole.
	minSampledSize = 4 * sampleCount * sampleSize
)

var errSeen = errors.New("there is one")

// Resembles reads a few samples of the local layer old, and reports whether it may contain chunks of the layer being
// downloaded. A shared byte range longer than 1/30 of old usually contains a sample and is detected. Resembles returns
// true for small layers and on read errors.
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
