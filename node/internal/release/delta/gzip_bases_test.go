package delta

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/internal/release/gzipchunks"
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
