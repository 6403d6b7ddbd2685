package peers

import (
	"testing"
	"time"
)

func TestSentBytesExpire(t *testing.T) {
	t.Parallel()
	sent := newSentBytes()
	for _, step := range []struct{ hour, add, want int64 }{{0, 1, 1}, {0, 2, 3}, {23, 4, 7}, {24, 8, 12}, {50, 0, 0}} {
		now := time.Unix(step.hour*3600, 0)
		sent.add("a", step.add, now)
		sent.add("b", 100, now)
		if got := sent.lastDay("a", now); got != step.want {
			t.Errorf("hour %d: %d bytes, want %d", step.hour, got, step.want)
		}
	}
}
