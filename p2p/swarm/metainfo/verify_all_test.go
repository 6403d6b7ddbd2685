package metainfo

import (
	"bytes"
	"errors"
	"testing"

	"github.com/opencontainers/go-digest"
)

// VerifyAll agrees with Verify for valid and corrupt pieces of layers and images.
func TestVerifyAll(t *testing.T) {
	t.Parallel()
	var all []*Whole
	add := func(info, data []byte) {
		l, err := Parse(info)
		if err != nil {
			t.Fatal(err)
		}
		for i := range l.NumPieces() {
			off, n := l.Extent(i)
			wrong := bytes.Clone(data[off : off+n])
			wrong[n/2] ^= 1
			all = append(all, &Whole{Layout: l, Piece: i, Data: data[off : off+n]}, &Whole{Layout: l, Piece: i, Data: wrong})
		}
	}
	for i, size := range []int{5*stateStep + 1, 2 * stateStep, 7} {
		bl := newBlob(t, uint64(i), size)
		add(bl.info, bl.data)
	}
	data := randomBytes(9, 3*stateStep+9)
	info, _, err := BuildLayer(t.Context(), digest.SHA512.FromBytes(data).Encoded(), int64(len(data)), bytes.NewReader(data), nil)
	if err != nil {
		t.Fatal(err)
	}
	add(info, data)
	info, _, err = BuildImage(t.Context(), "x", []Source{{Path: []string{"a"}, Size: int64(len(data)), Data: data}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	add(info, data)
	all = append(all, &Whole{Layout: all[0].Layout, Piece: 0, Data: all[0].Data[:stateStep/2]})

	VerifyAll(all)
	for i, w := range all {
		d, err := w.Layout.Verify(w.Piece, bytes.NewReader(w.Data))
		if w.Digest != d || !errors.Is(w.Err, err) && w.Err.Error() != err.Error() {
			t.Errorf("%s, piece %d, %d: %s, %v; alone %s, %v", w.Layout.Name, w.Piece, i, w.Digest, w.Err, d, err)
		}
		if right := i%2 == 0 && i < len(all)-1; right != (err == nil) {
			t.Errorf("%s, piece %d, %d: %v", w.Layout.Name, w.Piece, i, err)
		}
	}
}
