package gzipat

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
)

const trailerSize = 8 // of a gzip stream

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
	var windows bytes.Buffer
	s, err := NewScanner(bytes.NewReader(packed), &windows)
	if err != nil {
		return nil, nil, err
	}
	out, err := io.ReadAll(s)
	r := &Reader{File: bytes.NewReader(packed), Windows: bytes.NewReader(windows.Bytes()), Checkpoints: s.Checkpoints}
	return r, out, err
}

// Reads work at any offset, both in stored blocks of random data and in blocks with back-references.
func TestReadAtAnyOffset(t *testing.T) {
	t.Parallel()
	source := rand.NewChaCha8([32]byte{})
	random, plain := rand.New(source), make([]byte, 12*alignment)
	_, _ = source.Read(plain) // it never fails
	for at := 1 << 15; at < len(plain)-100; at += 100 {
		if at>>18%3 != 0 {
			copy(plain[at:at+97], plain[at-1-random.IntN(1<<15):])
		}
	}
	check := func(r *Reader) {
		t.Helper()
		for _, p := range slices.Backward(r.Checkpoints) {
			for _, off := range []int64{p.Out, p.Out + 70_000, max(0, p.Out-10)} {
				got := make([]byte, 50_000)
				if _, err := r.ReadAt(got, off); err != nil || !bytes.HasPrefix(plain[off:], got) {
					t.Fatalf("other bytes at %d: %v", off, err)
				}
			}
		}
	}
	for _, level := range []int{gzip.NoCompression, gzip.BestSpeed, gzip.DefaultCompression} {
		for _, streamSize := range []int{len(plain), 700_001, alignment, 30_000} {
			var packed []byte
			for part := range slices.Chunk(plain, streamSize) {
				packed = append(append(packed, pack(level, part[:len(part)/3], part[len(part)/3:])...), pack(level)...)
			}
			r, out, err := scan(packed)
			if err != nil || !bytes.Equal(out, plain) || len(r.Checkpoints) < 4 {
				t.Fatalf("level %d, streams of %d: %d bytes: %v", level, streamSize, len(out), err)
			}
			if last := r.Checkpoints[len(r.Checkpoints)-1]; last.Window > int64(len(plain))/windowsShare {
				t.Errorf("the windows take %d bytes", last.Window)
			}
			check(r)
		}
	}
	var packed bytes.Buffer
	w := NewWriter(&packed, "comment")
	if _, err := w.Write(plain); errors.Join(err, w.Close()) != nil || len(w.Checkpoints) != len(plain)/alignment {
		t.Fatalf("%d checkpoints: %v", len(w.Checkpoints), err)
	}
	check(&Reader{File: bytes.NewReader(packed.Bytes()), Checkpoints: w.Checkpoints})
}

func TestCheckpointPrecedesEachAlignedOffset(t *testing.T) {
	t.Parallel()
	const block = 10_000
	plain := bytes.Repeat([]byte("some text"), alignment)
	r, _, err := scan(pack(gzip.BestSpeed, slices.Collect(slices.Chunk(plain, block))...))
	if err != nil || len(r.Checkpoints) != len(plain)/alignment {
		t.Fatalf("%+v: %v", r, err)
	}
	for i, p := range r.Checkpoints {
		if want := int64(i) * alignment / block * block; p.Out != want {
			t.Errorf("checkpoint %d is at %d, want %d", i, p.Out, want)
		}
	}
}

func TestUnsupportedFiles(t *testing.T) {
	t.Parallel()
	one := pack(gzip.BestSpeed, []byte("text"))
	for what, b := range map[string][]byte{
		"cut":            one[:len(one)-10],
		"no trailer":     one[:len(one)-trailerSize],
		"wrong checksum": slices.Concat(one[:len(one)-trailerSize], []byte{0, 0, 0, 0}, one[len(one)-4:]),
		"trailing bytes": slices.Concat(one, []byte{0}),
		"cut name":       slices.Concat(one, one[:12]),
		"plain":          []byte("text"),
	} {
		if _, _, err := scan(b); !errors.Is(err, ErrUnsupported) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// The checkpoints of earlier releases are understood, and those releases reject ours.
func FuzzCheckpoints(f *testing.F) {
	f.Add([]byte(`[{"out":1,"in":10,"bit":3,"window":0,"length":1}]`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var old []Checkpoint
		var got, again Checkpoints
		if err := got.UnmarshalJSON(bytes.TrimSpace(b)); json.Unmarshal(b, &old) == nil && !slices.Equal(got, old) {
			t.Fatalf("%v, want %v: %v", got, old, err)
		}
		b, _ = json.Marshal(got)
		if json.Unmarshal(b, &again) != nil || !slices.Equal(got, again) || json.Unmarshal(b, &old) == nil {
			t.Errorf("encoded as %s", b)
		}
	})
}

// If compress/gzip accepts a file too, both produce the same bytes.
func FuzzScan(f *testing.F) {
	f.Add(pack(gzip.BestSpeed, []byte("one"), bytes.Repeat([]byte("two"), 100)))
	f.Add(pack(gzip.NoCompression))
	f.Add(bytes.Repeat(pack(gzip.BestSpeed, []byte("one")), 2))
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
