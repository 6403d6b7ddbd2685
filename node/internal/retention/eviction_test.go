package retention

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// Which images give way, and in which order.
func TestWhoGivesWay(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 11, 27, 12, 0, 0, 0, time.UTC)
	layer := func(name string) digest.Digest { return digest.FromString("layer of " + name) }
	made := func(name, why string, hours, holders int) *storedImage {
		return &storedImage{
			root: digest.FromString(name), name: name, reason: why, lastUsed: now.Add(-time.Duration(hours) * time.Hour),
			holderInfo: holderInfo{holders, true}, files: []digest.Digest{layer(name)},
		}
	}
	all := func() []*storedImage {
		refused := made("refused", fetchedImage, 2, 0)
		refused.refused = true
		return []*storedImage{
			made("own", ownImage, 1000, 50), made("pinned", pinnedImage, 1000, 50), made("used now", fetchedImage, 0, 50),
			made("old and rare", fetchedImage, 100, 1), made("young and rare", fetchedImage, 1, 0), made("young and common", fetchedImage, 20, 9),
			made("of a registry", upstreamImage, 30, 0), made("lent", replicaImage, 10, 4), refused,
		}
	}
	for name, tt := range map[string]struct {
		keep   int
		target int64
		want   []string
	}{
		"nothing":    {0, 900, nil},
		"a little":   {0, 750, []string{"refused", "old and rare"}}, // (100 h, 2 have it) and (20 h, 10 have it) weigh the same
		"more":       {0, 650, []string{"refused", "old and rare", "young and common"}},
		"all":        {0, 0, []string{"refused", "old and rare", "young and common", "of a registry", "lent", "young and rare"}},
		"rare stays": {3, 0, []string{"refused", "young and common", "of a registry", "lent", "old and rare", "young and rare"}},
	} {
		units := all()
		p := &evictionPlan{sizes: map[digest.Digest]int64{}, refCount: map[digest.Digest]int{}, frees: map[*storedImage]int64{}}
		for _, u := range units {
			for _, d := range u.files {
				p.sizes[d] = 100
				p.refCount[d]++
				p.used += 100
			}
		}
		var got []string
		for _, u := range p.choose(units, tt.keep, now, now.Add(-time.Minute), tt.target) {
			got = append(got, u.name)
			if p.frees[u] != 100 {
				t.Errorf("%s: %s frees %d", name, u.name, p.frees[u])
			}
		}
		if name == "a little" { // either of the two that weigh the same
			got, tt.want = got[:1], tt.want[:1]
		}
		sortEven(got)
		sortEven(tt.want)
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

// sortEven puts the two that weigh the same in one order.
func sortEven(names []string) {
	i, j := slices.Index(names, "young and common"), slices.Index(names, "old and rare")
	if i >= 0 && j == i+1 {
		names[i], names[j] = names[j], names[i]
	}
}

// What images share is free when the last of them goes.
func TestSharedLayersAreFreedLast(t *testing.T) {
	t.Parallel()
	now := time.Now()
	base := digest.FromString("base")
	p := &evictionPlan{sizes: map[digest.Digest]int64{base: 1000}, refCount: map[digest.Digest]int{base: 3}, used: 1030, frees: map[*storedImage]int64{}}
	var units []*storedImage
	for i := range 3 {
		top := digest.FromString(fmt.Sprint(i))
		p.sizes[top], p.refCount[top] = 10, 1
		units = append(units, &storedImage{root: top, reason: fetchedImage, lastUsed: now.Add(-time.Duration(10-i) * time.Hour), files: []digest.Digest{top, base}})
	}
	got := p.choose(units, 0, now, now, 0)
	if len(got) != 3 || p.frees[got[0]] != 10 || p.frees[got[1]] != 10 || p.frees[got[2]] != 1010 || p.used != 0 {
		t.Errorf("%d go, freeing %v; %d are used", len(got), p.frees, p.used)
	}
}
