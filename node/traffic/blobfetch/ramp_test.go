package blobfetch

import (
	"testing"
	"time"
)

// Bytes are counted in whole reads, so a short measurement can be an eighth too high. That must not hide the gain of
// a second connection, however the reads fall between the ticks.
func TestRampIgnoresPhaseOfReads(t *testing.T) {
	const read = 32 << 10
	p := DefaultPolicy()
	for rate := 300e3; rate < 2e6; rate += 25e3 {
		for buffered := int64(0); buffered < 12*read; buffered += read / 8 {
			r, unread := ramp{limit: 1}, []int64{buffered}
			for elapsed := time.Duration(0); r.proven == 0 && elapsed < p.RampPause; elapsed += p.Tick {
				unread = append(unread, make([]int64, r.limit)...)[:r.limit]
				var n int64
				for i := range unread {
					arrived := unread[i] + bytesIn(p.Tick, rate)
					n, unread[i] = n+arrived-arrived%read, arrived%read
				}
				r = r.after(&p, p.Tick, n, usage{streaming: r.limit, useful: p.MaxConnections})
			}
			if r.proven == 0 {
				t.Errorf("no gain at %.0f bytes a second on each connection, after a burst of %d", rate, buffered)
			}
		}
	}
}
