package index

import (
	"strings"
	"testing"
)

// Signatures and SBOMs are found only when asked for explicitly.
func TestReferrersAreNotSearched(t *testing.T) {
	both(t, func(t *testing.T, x *Index) {
		tag := "sha256-" + strings.Repeat("ab", 32)
		apply(t, x, entry("a", 1, "app", "1"), entry("a", 2, "app", tag), entry("a", 3, "app", tag+".sig"))
		for text, want := range map[string]int{"app": 2, "": 2, "app:" + tag: 1, "tag:" + tag: 1, tag: 2} {
			if _, total := find(t, x, Query{Text: text}); total != want {
				t.Errorf("%q finds %d, want %d", text, total, want)
			}
		}
		if tags, err := x.Tags(entry("a", 1, "app", "1").Author, "app"); err != nil || len(tags) != 2 {
			t.Errorf("tags: %v, %v", tags, err)
		}
	})
}
