package chunks

import (
	"bytes"
	"errors"
	"testing"
)

type brokenDisk struct{}

func (brokenDisk) ReadAt([]byte, int64) (int, error) { return 0, errors.New("disk") }

// A layer that shares a tenth with another resembles it, wherever that is; one that shares nothing
// does not.
func TestResembles(t *testing.T) {
	t.Parallel()
	const size = minSampledSize + 8<<20
	files := func(seed uint64) []byte {
		var all []file
		for i := range uint64(size / 10 / 20_000) {
			all = append(all, file{string(rune('a'+i%26)) + string(rune('a'+i/26)), noise(seed+i, 20_000), 1})
		}
		return pack(t, all)
	}
	shared, other := files(1000), noise(2, size)
	wanted := NewWanted(mustCut(t, append(noise(3, 9<<20), shared...)))
	for _, at := range []int{0, size / 2 / tarBlock * tarBlock, size} {
		old := append(append(bytes.Clone(other[:at]), shared...), other[at:]...)
		if !wanted.Resembles(bytes.NewReader(old), int64(len(old))) {
			t.Errorf("what is alike from byte %d on is not seen", at)
		}
	}
	if wanted.Resembles(bytes.NewReader(other), size) {
		t.Error("a layer of which nothing is wanted looks alike")
	}
	if !wanted.Resembles(brokenDisk{}, size) {
		t.Error("a layer that cannot be read is given up")
	}
}
