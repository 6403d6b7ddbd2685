package main

import "testing"

func TestIsCostlyUpdate(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		compressed, size int64 // in MiB
		want             bool
	}{{0, 0, false}, {2, 2, false}, {20, 21, true}, {20, 500, false}, {50, 500, true}, {200, 9000, true}} {
		if got := isCostlyUpdate(c.compressed<<20, c.size<<20); got != c.want {
			t.Errorf("%d of %d MiB: %v", c.compressed, c.size, got)
		}
	}
}
