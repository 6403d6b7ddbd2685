package press

import (
	"testing"
	"time"
)

// TestLink simulates links of several speeds. Blocks compress to 40% at 130 MB/s, or slightly smaller at 87 MB/s. It
// sends a gigabyte per speed, because probes are rare on slow links.
func TestLink(t *testing.T) {
	t.Parallel()
	const (
		block = 256 << 10
		pace  = block / 0.002
	)
	var l Link
	for _, test := range []struct {
		rate        float64 // of the link
		least, most int     // of 1000 blocks, how many go as they are
		leastWell   int     // how many are compressed well
		mostWell    int
	}{{1e6, 0, 0, 1000, 1000}, {12.5e6, 0, 0, 1000, 1000}, {40e6, 0, 20, 0, 20}, {80e6, 1, 200, 0, 20}, {1e9, 700, 1000, 0, 20}, {12.5e6, 0, 20, 900, 1000}} {
		now, free := time.Now(), time.Now() // free: when the link has taken all that was written
		l = Link{Quick: l.Quick, fast: l.fast, compressedRun: l.compressedRun}
		raw, well := 0, 0
		for range 4000 {
			n, pressed := 104_000, 2*time.Millisecond
			if l.Quick {
				raw++
				n, pressed = block, 0
			} else if !l.fast {
				well++
				n, pressed = 97_000, 3*time.Millisecond
			}
			now = now.Add(pressed + 20*time.Microsecond)
			if free.Before(now) {
				free = now
			}
			free = free.Add(time.Duration(float64(n) / test.rate * 1e9))
			if buffered := free.Add(-time.Duration(500_000 / test.rate * 1e9)); buffered.After(now) {
				now = buffered
			}
			l.Wrote(n, pressed, now, pace)
		}
		if raw /= 4; raw < test.least || raw > test.most {
			t.Errorf("at %.0f bytes a second %d of 1000 blocks went as they are", test.rate, raw)
		}
		if well /= 4; well < test.leastWell || well > test.mostWell {
			t.Errorf("at %.0f bytes a second %d of 1000 blocks are compressed well", test.rate, well)
		}
	}
}
