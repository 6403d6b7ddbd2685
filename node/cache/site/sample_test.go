package site

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"
)

func TestSampleMatches(t *testing.T) {
	t.Parallel()
	const size, at = 4 * probeBytes, 1000
	layer := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(layer)
	of := func(b []byte) Sample {
		return Sample{Offset: at, Sum: digest.FromBytes(slices.Concat(b[at:at+probeBytes], b[size-probeBytes:]))}
	}
	cleared := func(from, to int) []byte {
		b := slices.Clone(layer)
		clear(b[from:to])
		return b
	}
	tar := cleared(size-tarTrailerSize, size)
	for name, tt := range map[string]struct {
		sample Sample
		layer  []byte
		want   bool
	}{
		"same bytes":      {of(layer), layer, true},
		"other range":     {of(cleared(at, at+8)), layer, false},
		"other checksum":  {of(cleared(size-8, size)), layer, false},
		"uncompressed":    {of(tar), tar, false},
		"truncated":       {of(layer), layer[:size-1], false},
		"negative offset": {Sample{Offset: -1, Sum: of(layer).Sum}, layer, false},
		"beyond the end":  {Sample{Offset: math.MaxInt64, Sum: of(layer).Sum}, layer, false},
		"empty":           {Sample{}, layer, false},
	} {
		if got := tt.sample.Matches(bytes.NewReader(tt.layer), size); got != tt.want {
			t.Errorf("%s: matches = %t", name, got)
		}
	}
}
