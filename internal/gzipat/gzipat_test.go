package gzipat

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
)

func pack(level int, parts ...[]byte) []byte {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, level) // into memory, at valid levels
	z.Name = "layer.tar"
	for _, part := range parts {
		_, _ = z.Write(part)
		_ = z.Flush()
	}
	_ = z.Close()
	return b.Bytes()
}

func scan(packed []byte) (*Reader, []byte, error) {
	var out, windows bytes.Buffer
	places, err := scanAll(bytes.NewReader(packed), int64(len(packed)), &out, &windows)
	return &Reader{File: bytes.NewReader(packed), Windows: bytes.NewReader(windows.Bytes()), Checkpoints: places}, out.Bytes(), err
}

// Reads work at any offset, both in stored blocks of random data and in blocks with back-references.
func TestReadAtAnyOffset(t *testing.T) {
	t.Parallel()
	source := rand.NewChaCha8([32]byte{})
	random, plain := rand.New(source), make([]byte, 5*checkpointSpacing)
	_, _ = source.Read(plain) // it never fails
	for at := 1 << 15; at < len(plain)-100; at += 100 {
		if at>>18%3 != 0 {
			copy(plain[at:at+97], plain[at-1-random.IntN(1<<15):])
		}
	}
	for _, level := range []int{gzip.NoCompression, gzip.BestSpeed, gzip.DefaultCompression} {
		r, out, err := scan(pack(level, plain[:checkpointSpacing+1], plain[checkpointSpacing+1:]))
		if err != nil || !bytes.Equal(out, plain) || len(r.Checkpoints) < 4 {
			t.Fatalf("level %d: %d bytes with %d places: %v", level, len(out), len(r.Checkpoints), err)
		}
		for i := range 3 * len(r.Checkpoints) {
			off := max(0, r.Checkpoints[len(r.Checkpoints)-1-i/3].Out+[]int64{0, 70_000, -10}[i%3])
			got := make([]byte, min(50_000, int64(len(plain))-off))
			if _, err := r.ReadAt(got, off); err != nil || !bytes.HasPrefix(plain[off:], got) {
				t.Fatalf("level %d: other bytes at %d: %v", level, off, err)
			}
		}
	}
}

func TestUnsupportedFiles(t *testing.T) {
	t.Parallel()
	one := pack(gzip.BestSpeed, []byte("text"))
	for what, b := range map[string][]byte{"two in a row": bytes.Repeat(one, 2), "cut": one[:len(one)-10], "no trailer": one[:len(one)-1], "plain": []byte("text")} {
		if _, _, err := scan(b); !errors.Is(err, ErrUnsupported) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// If compress/gzip accepts a file too, both produce the same bytes.
func FuzzScan(f *testing.F) {
	f.Add(pack(gzip.BestSpeed, []byte("one"), bytes.Repeat([]byte("two"), 100)))
	f.Add(pack(gzip.NoCompression))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, got, err := scan(b)
		z, bad := gzip.NewReader(bytes.NewReader(b))
		if err != nil || bad != nil {
			return
		}
		if want, err := io.ReadAll(z); err == nil && !bytes.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	})
}

func scanAll(r io.Reader, size int64, out, windows io.Writer) ([]Checkpoint, error) {
	s, err := NewScanner(r, size, windows)
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(out, s)
	return s.Checkpoints, err
}
