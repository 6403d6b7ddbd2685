package gzipat

import (
	"bytes"
	"compress/gzip"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/flate"
)

// The range that a map names is enough for a read, also with a window that comes from an earlier checkpoint.
func TestMapNamesEnough(t *testing.T) {
	t.Parallel()
	random, plain := rand.New(rand.NewChaCha8([32]byte{})), make([]byte, 8*alignment)
	for i := range plain {
		plain[i] = byte(random.IntN(4 << (i / 300_000)))
	}
	for name, packed := range map[string][]byte{
		"stored":  pack(gzip.NoCompression, plain),
		"packed":  pack(gzip.BestSpeed, plain),
		"streams": slices.Concat(pack(2, plain[:alignment]), pack(2, plain[alignment:700_001]), pack(2, plain[700_001:])),
	} {
		s, _ := NewScanner(bytes.NewReader(packed), io.Discard)
		if _, err := io.Copy(io.Discard, s); err != nil {
			t.Fatal(err)
		}
		size, holder := int64(len(packed)), &Reader{File: bytes.NewReader(packed), Checkpoints: s.Checkpoints[:1]}
		for _, ends := range [][]int64{s.Ends, nil} {
			m, err := DecodeMap(Map{s.Checkpoints, ends}.Encode(), size, int64(len(plain)))
			if err != nil {
				t.Fatal(err)
			}
			for to := int64(alignment); to <= int64(len(plain)); to += alignment {
				p := m.Points[m.Points.Before(to-alignment)]
				window, err := holder.WindowAt(p)
				got, _ := io.ReadAll(Resume(p, window, bytes.NewReader(packed[p.In:m.End(to, size)])))
				if !bytes.HasPrefix(got, plain[p.Out:to]) || ends != nil && p.Out+int64(len(got)) > to+2*WindowSize {
					t.Errorf("%s: %d bytes for %d to %d: %v", name, len(got), p.Out, to, err)
				}
				if name == "streams" {
					continue
				}
				// Earlier releases resume with this decoder, which reads further ahead.
				at := flate.WithResumeFrom(flate.InflateCheckpoint{BitOffset: p.Bit, Window: window})
				got, _ = io.ReadAll(flate.NewReaderOpts(bytes.NewReader(packed[p.In:m.End(to, size)]), at))
				if !bytes.HasPrefix(got, plain[p.Out:to]) {
					t.Errorf("%s: an earlier release gets %d bytes for %d to %d", name, len(got), p.Out, to)
				}
			}
		}
	}
}

func FuzzDecodeMap(f *testing.F) {
	const size, unpacked = 1 << 20, 4 << 20
	f.Add(Map{Checkpoints{{In: 10}, {Out: 250_000, In: 900, Bit: 3, Length: WindowSize}}, []int64{950}}.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		m, _ := DecodeMap(b, size, unpacked)
		for _, p := range m.Points {
			if end := m.End(p.Out+1, size); p.In < 0 || p.In > size || int64(p.Length) > p.Out || end < 0 || end > size {
				t.Errorf("%+v ends at %d", p, end)
			}
		}
	})
}
