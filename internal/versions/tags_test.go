package versions

import (
	"cmp"
	"strings"
	"testing"
)

func TestCompare(t *testing.T) {
	ascending := []string{
		"sha256-ab.sig", "main 20250108 3f2a1bc 12ab34c-dirty v", "3.14.0a1 3.14.0-RC.1", "18beta3", "stable",
		"8u402", "9.9", "9.10 v9.010", "17", "17.6-alpine 17.6-devel", "17.6", "2025.1", "latest",
	}
	ranks := map[string]int{}
	for i, equal := range ascending {
		for tag := range strings.FieldsSeq(equal) {
			ranks[tag] = i
		}
	}
	for a, i := range ranks {
		for b, j := range ranks {
			if got := Compare(a, b); got != cmp.Compare(i, j) {
				t.Errorf("Compare(%q, %q) = %d", a, b, got)
			}
		}
	}
}

func TestLines(t *testing.T) {
	for tag, want := range map[string]string{
		"latest": "", "3f2a1bc": "", "v1.2.3": "1 1.2 1.2.3", "17.6-alpine": "17 17-alpine 17.6 17.6-alpine",
	} {
		if got := strings.Join(Lines(tag), " "); got != want {
			t.Errorf("Lines(%q) = %q, want %q", tag, got, want)
		}
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("1..2-rc", "v1.", "01.0")
	f.Fuzz(func(t *testing.T, a, b, c string) {
		if Compare(a, b) != -Compare(b, a) || Compare(a, b) <= 0 && Compare(b, c) <= 0 && Compare(a, c) > 0 {
			t.Error("not an order")
		}
		if len(Lines(a)) > 2*maxComponents {
			t.Error("too many lines")
		}
	})
}
