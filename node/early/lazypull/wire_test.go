package lazypull

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"
)

// Any payload round-trips, and no response exceeds the reader's size limit.
func FuzzAnswers(f *testing.F) {
	const most = 1 << 16
	for _, b := range [][]byte{nil, []byte("piece"), make([]byte, 2000)} {
		f.Add(b)
		f.Add(appendResponse(nil, b))
	}
	f.Add(appendResponse(nil, make([]byte, most+1)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := readResponse(bytes.NewReader(b), most); err == nil && len(got) > most {
			t.Errorf("an answer has %d bytes", len(got))
		}
		if got, err := readResponse(bytes.NewReader(appendResponse(nil, b)), len(b)); err != nil || !bytes.Equal(got, b) {
			t.Errorf("%q became %q: %v", b, got, err)
		}
	})
}

func FuzzDecodeQuestion(f *testing.F) {
	f.Add([]byte("p../../../etc"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if q := decodeRequest(append(b, make([]byte, requestSize)...)[:requestSize]); q.digest.Validate() != nil {
			t.Errorf("it asks for %q", q.digest)
		}
	})
}

func FuzzDecodeOrder(f *testing.F) {
	f.Add(encodeOrder([]orderedRead{{0, 1}, {2, 70_000}}))
	f.Add(bytes.Repeat([]byte{0xff}, 20))
	f.Fuzz(func(t *testing.T, b []byte) {
		all := decodeOrder(b)
		again := encodeOrder(all)
		if len(again) > maxOrderBytes || !slices.Equal(decodeOrder(again), all) || slices.ContainsFunc(all, func(p orderedRead) bool { return p.position < 0 || p.piece < 0 }) {
			t.Errorf("the order is %v", all)
		}
	})
}

func FuzzDecodeLayer(f *testing.F) {
	d := digest.FromString("")
	f.Add(fmt.Appendf(nil, `{"id":%q,"digest":%q,"manifest":%[2]q,"size":512}`, d.Encoded(), d))
	f.Add([]byte(`{"digest":"sha256:../x"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if l, err := decodeLayer(b); err == nil && (l.digest().Validate() != nil || l.Size <= 0) {
			t.Errorf("the layer is %+v", l)
		}
	})
}
