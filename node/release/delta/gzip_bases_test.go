package delta

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/image/gzipchunks"
)

func TestChooseBases(t *testing.T) {
	all := gzipchunks.Sketch{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}
	for name, c := range map[string]struct {
		bases []sketchedBase
		want  string
	}{
		"the better one":     {[]sketchedBase{{"a", all[:5], 0.1}, {"b", all[:9], 0.1}}, "[b]"},
		"merged layers":      {[]sketchedBase{{"a", all[:4], 0.1}, {"b", all[4:], 0.1}}, "[b a]"},
		"little in common":   {[]sketchedBase{{"a", all[:1], 0}}, "[]"},
		"slower than a link": {[]sketchedBase{{"a", all[:5], 0.6}}, "[]"},
	} {
		if got := fmt.Sprint(chooseBases(all, c.bases)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestBeginningOfSketchPredictsBase(t *testing.T) {
	t.Parallel()
	var wanted gzipchunks.Sketch
	for i := range uint64(64) {
		wanted = append(wanted, i)
	}
	for _, tt := range []struct {
		wanted gzipchunks.Sketch
		found  int
		share  float64
		want   bool
	}{
		{wanted, 15, 0.25, true},
		{wanted, 12, 0.125, false}, // it is too early
		{wanted, 9, 0.25, false},
		{wanted, 16, 0.5, false}, // only the first quarter is alike
		{wanted, 28, 0.5, true},
		{wanted[:4], 4, 0.25, false}, // that may be chance
		{nil, 64, 0.25, false},
	} {
		if got := isLikelyBase(tt.wanted, wanted[:tt.found], tt.share); got != tt.want {
			t.Errorf("%d of %d in a share of %v: got %t", tt.found, len(tt.wanted), tt.share, got)
		}
	}
}
