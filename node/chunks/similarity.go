package chunks

import (
	"errors"
	"io"
	"slices"
)

const (
	// sampleCount is at how many places an old layer is looked at, glance how much of it there.
	sampleCount = 32
	sampleSize  = 256 << 10
	// minSampledSize is from how many bytes on that takes much less time than cutting the layer.
	minSampledSize = 4 * sampleCount * sampleSize
)

var errSeen = errors.New("there is one")

// Resembles looks at an old layer here and there, and tells whether anything of the wanted one is
// in it. It finds what is longer than a thirtieth of the old one, as a rule; of what cannot be
// read it says yes.
func (w *Wanted) Resembles(old io.ReaderAt, size int64) bool {
	if size < minSampledSize {
		return true
	}
	buf := make([]byte, sampleSize)
	for i := range int64(sampleCount) {
		at := size / sampleCount * i / tarBlock * tarBlock // where a header may be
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
