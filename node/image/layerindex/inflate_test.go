package layerindex

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"io"
	"reflect"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
)

// layerOfZeros returns a tar with one file, and the same as gzip.
func layerOfZeros(size int) (plain, packed []byte) {
	var p, z bytes.Buffer
	zw := gzip.NewWriter(&z)
	w := tar.NewWriter(io.MultiWriter(&p, zw))
	_ = w.WriteHeader(&tar.Header{Name: "file", Size: int64(size)})
	_, _ = w.Write(make([]byte, size))
	_, _ = w.Close(), zw.Close()
	return p.Bytes(), z.Bytes()
}

func TestInflate(t *testing.T) {
	t.Parallel()
	plain, packed := layerOfZeros(3 << 20)
	_, bomb := layerOfZeros(5 << 20)
	index, _ := Build(t.Context(), bytes.NewReader(plain), int64(len(plain)))
	closed, fullDisk := io.Pipe()
	closed.CloseWithError(syscall.ENOSPC)
	for name, c := range map[string]struct {
		blob, tar, index []byte
		from             io.Reader
		to               io.Writer
		err              error
	}{
		"plain":           {blob: plain, tar: plain, index: index},
		"gzip":            {blob: packed, tar: plain, index: index},
		"zstd":            {blob: zstd.EncodeTo(nil, plain), tar: plain, index: index},
		"not a tar":       {blob: plain[1:], tar: plain[1:]},
		"empty":           {},
		"truncated layer": {blob: packed[:900], err: ErrBadLayer},
		"too large":       {blob: bomb, err: ErrBadLayer},
		"truncated file":  {blob: packed, from: bytes.NewReader(packed[:900]), err: ErrWrongBlob},
		"another layer":   {blob: packed, from: bytes.NewReader(plain), err: ErrWrongBlob},
		"one read fails":  {blob: plain, from: iotest.TimeoutReader(bytes.NewReader(plain)), err: iotest.ErrTimeout},
		"full disk":       {blob: packed, to: fullDisk, err: syscall.ENOSPC},
	} {
		var out bytes.Buffer
		from, to := cmp.Or[io.Reader](c.from, bytes.NewReader(c.blob)), cmp.Or[io.Writer](c.to, &out)
		got, err := Inflate(t.Context(), to, from, digest.FromBytes(c.blob), 4<<20)
		want := Tar{digest.FromBytes(c.tar), int64(len(c.tar)), c.index, got.IndexErr}
		if err == nil && errors.Is(got.IndexErr, ErrUnmountable) != (c.index == nil) {
			t.Errorf("%s: the index has the error %v", name, got.IndexErr)
		}
		if !errors.Is(err, c.err) || err == nil && !(reflect.DeepEqual(got, want) && bytes.Equal(out.Bytes(), c.tar)) {
			t.Errorf("%s: got %v, %v; want %v, %v", name, got, err, want, c.err)
		}
	}
}

func FuzzInflate(f *testing.F) {
	plain, packed := layerOfZeros(9)
	f.Add(plain)
	f.Add(packed)
	f.Fuzz(func(t *testing.T, b []byte) {
		var out bytes.Buffer
		got, err := Inflate(t.Context(), &out, bytes.NewReader(b), digest.FromBytes(b), 1<<20)
		if !errors.Is(err, ErrBadLayer) && (err != nil || got.DiffID != digest.FromBytes(out.Bytes())) {
			t.Errorf("%q: %v, %v", b, got, err)
		}
	})
}
