package press

import "time"

const (
	// sampleBlocks is the number of blocks per measurement of a link's speed.
	sampleBlocks = 16
	// maxCompressedRun is the most blocks sent compressed before the link's speed is measured again with uncompressed
	// blocks. longCompressedRun applies instead if the last measurement found the link much slower than the
	// compressor.
	maxCompressedRun  = 256
	longCompressedRun = 1024
	// The high compression level is used if sending takes more than slowLink times as long as compressing, or if the
	// uncompressed send rate is below 1/slowRate of the compression throughput.
	slowLink = 2
	slowRate = 8
)

// A Link decides whether to compress the blocks sent over one connection. It is not safe for concurrent use.
//
// Compression pays only if the network is slower than the compressor. Writes that hardly wait do not prove a fast
// network, because the send buffers drain while the next block is being compressed. So in that case the Link turns
// compression off for a few blocks, to measure the network's real speed.
type Link struct {
	Quick bool // the link is fast, so send uncompressed
	Known bool // the link's speed was measured, so Quick is not just its initial value

	fast          bool      // use the fast compression level
	since         time.Time // start of the current speed measurement
	blocks        int       // blocks sent during the current speed measurement
	sent          int64     // bytes sent during the current speed measurement, after compression
	compressTime  time.Duration
	compressedRun int // blocks to compress before the link's speed is measured again
}

// Wrote records a sent block and, after enough blocks, decides again whether the link is too fast for compression
// (l.Quick). n is the block's size on the wire and pressed the time spent compressing it. pace is the compressor's
// throughput in bytes per second, from Press.Pace.
func (l *Link) Wrote(n int, pressed time.Duration, now time.Time, pace float64) {
	if l.since.IsZero() {
		l.since = now
		return
	}
	l.blocks++
	l.sent += int64(n)
	l.compressTime += pressed
	if l.blocks < sampleBlocks || (!l.Quick && l.blocks < l.compressedRun) {
		return
	}
	waited := now.Sub(l.since) - l.compressTime
	quick := 4*waited < l.compressTime
	switch {
	case l.Quick:
	case quick && !l.fast:
		quick, l.fast = false, true // try the fast level first
	case waited > slowLink*l.compressTime:
		l.fast = false
	}
	if l.Quick {
		rate := float64(l.sent) / max(waited, time.Microsecond).Seconds()
		l.fast = rate > pace/slowRate
		if quick = rate > pace; rate < pace*2/3 {
			l.compressedRun = longCompressedRun
		}
	}
	switch {
	case quick && !l.Quick:
		l.compressedRun = min(max(2*l.compressedRun, sampleBlocks), maxCompressedRun) // applies if the probe finds the link slow
	case quick == l.Quick:
		l.compressedRun = 0
	}
	l.Quick, l.Known = quick, true
	l.since, l.blocks, l.sent, l.compressTime = now, 0, 0, 0
}
