package blobfetch

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
)

func TestFileSurvivesACrash(t *testing.T) {
	const size = 4*mb + 1
	prefix, scattered := Set{{0, mb}}, Set{{0, mb}, {3 * mb, size}}
	for name, tc := range map[string]struct {
		written, want Progress
		claimedSize   int64
	}{
		"the registry's bytes in order": {Progress{prefix, prefix, nil}, Progress{Have: prefix}, size},
		"a neighbour's":                 {Progress{Have: prefix}, Progress{Have: prefix}, size},
		"out of order":                  {Progress{scattered, scattered, nil}, Progress{Have: scattered}, size},
		"a larger size is claimed":      {Progress{Have: prefix}, Progress{}, 2 * size},
		"a similar size is claimed":     {Progress{Have: prefix}, Progress{}, size + 1},
		"BitTorrent's file":             {Progress{prefix, prefix, nil}, Progress{}, mb},
	} {
		path := filepath.Join(t.TempDir(), "partial")
		f, _, err := OpenFile(path, size)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range tc.written.Have {
			err = errors.Join(err, f.Write(noise()[r.From:r.To], r.From, tc.written))
		}
		_ = f.f.Close()
		f, got, openErr := OpenFile(path, tc.claimedSize)
		if err := errors.Join(err, openErr, f.Close(false)); err != nil || fmt.Sprint(got) != fmt.Sprint(tc.want) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, tc.want)
		}
	}
}

func FuzzDecodeTable(f *testing.F) {
	f.Add(encodeTable(Set{{0, 5}, {9, 20}}, 20), int64(20))
	f.Add([]byte(tableMagic), int64(-1))
	f.Fuzz(func(t *testing.T, table []byte, size int64) {
		if have := decodeTable(table, size); !slices.Equal(have, have.within(Range{0, size})) {
			t.Errorf("%v is not a set within %d bytes", have, size)
		}
	})
}

// A Set behaves like a bitmap, and survives its table.
func TestSetProperties(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	bitsOf := func(s ...Range) (bits uint64) {
		for _, r := range s {
			bits |= (1<<r.Len() - 1) << r.From
		}
		return bits
	}
	for range 2000 {
		var s Set
		for range r.IntN(9) {
			next, bits := Range{r.Int64N(60), 60}.head(r.Int64N(12)), bitsOf(s...)
			if bitsOf(s.Missing(next)...) != bitsOf(next)&^bits || bitsOf(s.within(next)...) != bitsOf(next)&bits ||
				bitsOf(s.With(next)...) != bits|bitsOf(next) || bits>>s.End(next.From)&1 != 0 {
				t.Fatalf("%v with %v", s, next)
			}
			s = s.With(next)
		}
		if got := decodeTable(encodeTable(s, 60), 60); !slices.Equal(got, s) {
			t.Fatalf("%v became %v", s, got)
		}
	}
}
