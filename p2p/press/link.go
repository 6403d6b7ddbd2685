package press

import "time"

const (
	// sampleBlocks is after how many blocks the rate of a link is looked at.
	sampleBlocks = 16
	// maxCompressedRun is how many go compressed, at most, before others are tried again, and
	// longCompressedRun how many where those were found to be much slower.
	maxCompressedRun  = 256
	longCompressedRun = 1024
	// slowLink is how many times as long as compressing a block a link is waited for where there is
	// time to do it well, slowRate the part of the pace of compressing that such a link takes of
	// blocks that go as they are.
	slowLink = 2
	slowRate = 8
)

// A Link is how fast a connection takes what is sent. One goroutine uses it.
//
// As long as it is the link that takes time, and not the compressing, smaller is quicker. If
// not, the link may be quick, or have emptied its buffers meanwhile: only blocks that go as
// they are can tell, so some do then.
type Link struct {
	Quick bool // blocks go as they are
	Known bool // that was found out, and not begun with

	fast          bool      // there is no time to compress well
	since         time.Time // the last look
	blocks        int       // since then
	sent          int64     // bytes on the wire
	compressTime  time.Duration
	compressedRun int // how many blocks go compressed because that was found to be better
}

// Wrote notes that a block was sent in n bytes, and how long it took to compress it. pace is
// how many bytes a second can be compressed.
func (l *Link) Wrote(n int, pressed time.Duration, now time.Time, pace float64) {
	if l.since.IsZero() {
		l.since = now
		return
	}
	l.blocks++
	l.sent += int64(n)
	l.compressTime += pressed
	if l.blocks < sampleBlocks || !l.Quick && l.blocks < l.compressedRun {
		return
	}
	waited := now.Sub(l.since) - l.compressTime
	quick := 4*waited < l.compressTime
	switch {
	case l.Quick:
	case quick && !l.fast:
		quick, l.fast = false, true // to be less thorough may do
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
		l.compressedRun = min(max(2*l.compressedRun, sampleBlocks), maxCompressedRun) // if it turns out not to be
	case quick == l.Quick:
		l.compressedRun = 0
	}
	l.Quick, l.Known = quick, true
	l.since, l.blocks, l.sent, l.compressTime = now, 0, 0, 0
}
