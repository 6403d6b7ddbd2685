package registry

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/iotest"
)

func TestCopyStream(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 1, waitBufferSize, waitBufferSize + streamBufferSize, 3*streamBufferSize + 7} {
		want := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{}).Read(want) // never fails
		for name, tt := range map[string]struct {
			src io.Reader
			err error
		}{
			"full reads":    {bytes.NewReader(want), nil},
			"short reads":   {iotest.HalfReader(bytes.NewReader(want)), nil},
			"data with EOF": {iotest.DataErrReader(bytes.NewReader(want)), nil},
			"read error":    {io.MultiReader(bytes.NewReader(want), iotest.ErrReader(errBroken)), errBroken},
		} {
			var got bytes.Buffer
			n, err := copyStream(&got, tt.src)
			if n != int64(size) || !errors.Is(err, tt.err) || !bytes.Equal(got.Bytes(), want) {
				t.Errorf("%s: copyStream = %d, %v; want the same %d bytes, %v", name, n, err, size, tt.err)
			}
		}
	}
}

func TestCopyStreamStopsAtWriteError(t *testing.T) {
	t.Parallel()
	r, w := io.Pipe()
	_ = r.Close()
	if n, err := copyStream(w, rand.NewChaCha8([32]byte{})); n != 0 || !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("copyStream = %d, %v; want 0, %v", n, err, io.ErrClosedPipe)
	}
}

// readSizeRecorder records the size of the buffer of each read.
type readSizeRecorder struct {
	io.Reader
	sizes []int
}

func (r *readSizeRecorder) Read(b []byte) (int, error) {
	r.sizes = append(r.sizes, len(b))
	return r.Reader.Read(b)
}

func TestCopyStreamWaitsWithSmallBuffer(t *testing.T) {
	t.Parallel()
	piece := make([]byte, 2*streamBufferSize)
	src := &readSizeRecorder{Reader: io.MultiReader(bytes.NewReader(piece), bytes.NewReader(piece))}
	if _, err := copyStream(io.Discard, src); err != nil {
		t.Fatal(err)
	}
	const small, large = waitBufferSize, streamBufferSize
	if want := []int{small, large, large, small, large, large, small}; !slices.Equal(src.sizes, want) {
		t.Errorf("buffer sizes = %v, want %v", src.sizes, want)
	}
}
