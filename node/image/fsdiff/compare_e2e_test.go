//go:build e2e

package fsdiff

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Skipping shared base layers never changes the result.
func TestSkippingCommonLayersKeepsResult(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(48, 1))
	text := func() string {
		var all []string
		for range 1 + random.IntN(3) {
			dir, name := []string{"", "d/", "d/e/"}[random.IntN(3)], []string{"a", "b"}[random.IntN(2)]
			all = append(all, dir+[]string{name + "=1", name + "=2", name + "/", ".wh." + name, ".wh..wh..opq", name + "=>a", ".wh.e", name + "->d"}[random.IntN(8)])
		}
		return strings.Join(all, ", ")
	}
	compared := 0
	for range 3000 {
		base, a, b := "a=0, d/, d/e/; "+text(), text()+"; "+text(), text()
		if random.IntN(2) == 0 {
			b = strings.Replace(a, "=1", "=2", 1)
		}
		common := layersOf(base)
		short, err := Compare(t.Context(), slices.Concat(common, layersOf(a)), slices.Concat(common, layersOf(b)), false)
		whole, wholeErr := Compare(t.Context(), layersOf(base+"; "+a), layersOf(base+"; "+b), false)
		if wholeErr != nil {
			continue
		}
		if compared++; err != nil || inShort(short) != inShort(whole) {
			t.Fatalf("%q and %q over %q: %q, %v; whole: %q", a, b, base, inShort(short), err, inShort(whole))
		}
	}
	if compared < 1000 {
		t.Errorf("only %d pairs were compared", compared)
	}
}
