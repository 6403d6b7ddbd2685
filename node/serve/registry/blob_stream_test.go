package registry

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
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

// A sectionedBlob offers its bytes up to end in sections of two, and then returns err.
type sectionedBlob struct {
	*strings.Reader
	file *os.File
	end  int64
	err  error
}

func (b sectionedBlob) NextSection() (*os.File, int64, error) {
	off, err := b.file.Seek(b.Size()-int64(b.Len()), io.SeekStart)
	if off >= b.end {
		return nil, 0, b.err
	}
	return b.file, 2, err
}

func TestArrivingBlobIsSentFromItsFile(t *testing.T) {
	t.Parallel()
	file, err := os.Create(filepath.Join(t.TempDir(), "partial"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteString("ABCDEF"); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		limit, end int64
		err        error
		want       string // capitals come from the file
	}{
		"a range":              {5, 8, nil, "ABCDE"},
		"the rest from memory": {7, 4, nil, "ABCDefg"},
		"a short file":         {8, 8, nil, "ABCDEFgh"},
		"the download fails":   {8, 4, errBroken, "ABCD"},
	} {
		res := httptest.NewRecorder()
		src := &watchedReader{ReadSeeker: sectionedBlob{strings.NewReader("abcdefgh"), file, tt.end, tt.err}}
		n, err := newStallWriter(res, time.Minute).ReadFrom(io.LimitReader(src, tt.limit))
		if got := res.Body.String(); got != tt.want || n != int64(len(got)) || err != tt.err || src.err != tt.err {
			t.Errorf("%s: sent %q, and got %d, %v; want %q, %v", name, got, n, err, tt.want, tt.err)
		}
	}
}
