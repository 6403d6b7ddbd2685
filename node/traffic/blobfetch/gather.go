package blobfetch

import (
	"io"
	"sync/atomic"
	"time"
)

// A read from a TLS connection returns at most 16 KiB. Each step of a download costs a write and wakes its readers, so
// a fast transfer gathers several reads into one step.
const (
	// gatherTime is how long a step goes on reading after its first bytes.
	gatherTime = 10 * time.Millisecond
	// minGatherRate is the rate, in bytes per second, below which too little arrives in that time.
	minGatherRate = 4 << 20
)

// A step is what a worker reads for its next event.
type step struct {
	size    int64 // at most
	gathers bool
}

func (d *download) nextStep(t *transfer) step {
	n := min(bufferSize, min(t.claim.To, t.stream.To)-t.stream.From)
	if d.isPaced(t) {
		return step{size: min(n, 1+bytesIn(d.policy.Tick, float64(d.MaxRate)))}
	}
	return step{size: n, gathers: t.purpose != urgent && t.received >= bufferSize && t.speed.rate() >= minGatherRate}
}

// read fills buf[:to] from r. If r stalls in the middle of the step, another goroutine passes buf[:from] to flush, so
// that nobody waits for bytes that have arrived. That call ends before read returns.
func (s step) read(r io.Reader, buf []byte, flush func([]byte)) (from, to int, err error) {
	buf = buf[:s.size]
	to, err = r.Read(buf)
	if !s.gathers || err != nil || to == 0 || to == len(buf) {
		return 0, to, err
	}
	var filled atomic.Int64
	filled.Store(int64(to))
	began, flushed := time.Now(), make(chan int, 1)
	stalled := time.AfterFunc(2*gatherTime, func() {
		n := int(filled.Load())
		flush(buf[:n])
		flushed <- n
	})
	for n := to; n > 0 && err == nil && to < len(buf) && time.Since(began) < gatherTime; to += n {
		filled.Store(int64(to))
		n, err = r.Read(buf[to:])
	}
	if hasFired := !stalled.Stop(); hasFired {
		from = <-flushed
	}
	return from, to, err
}
