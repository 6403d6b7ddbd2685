package seed

import (
	"testing"

	"github.com/opencontainers/go-digest"
)

// The hash cache keeps the latest blobs, and stays within its size limit.
func TestHashCacheIsBounded(t *testing.T) {
	t.Parallel()
	h := hashCache{maxBytes: 5 * 32} // five states
	zeros := make([]byte, 256<<10)
	store := func(name string, blocks int) digest.Digest {
		s := h.New(digest.SHA256)
		for range blocks {
			s.Write(zeros)
		}
		d := digest.FromString(name)
		h.Stored(d, s)
		return d
	}
	if small := store("small", 0); h.get(small) != nil {
		t.Error("what has no states is kept")
	}
	first, second := store("first", 2), store("second", 2)
	if h.get(first) == nil || h.get(second) == nil {
		t.Error("two are too many")
	}
	last := store("last", 3)
	if h.get(first) != nil || h.get(second) == nil || h.get(last) == nil {
		t.Errorf("kept: %v, %v, %v, want the last two", h.get(first) != nil, h.get(second) != nil, h.get(last) != nil)
	}
	if large := store("large", 6); h.get(large) != nil || len(h.states) != 0 || len(h.order) != 0 || h.bytes != 0 {
		t.Errorf("after one that is too large %d are kept, %d bytes", len(h.states), h.bytes)
	}
}
