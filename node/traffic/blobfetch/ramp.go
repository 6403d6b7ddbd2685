package blobfetch

import (
	"cmp"
	"math"
	"time"
)

// A ramp finds the number of connections beyond which a registry gets no faster. It measures all downloads together,
// because on a full link one of them gains only what the others lose.
type ramp struct {
	limit     int
	proven    int           // the highest limit that has helped fully
	scales    bool          // doubling has helped fully, and never failed since
	pause     time.Duration // until the next doubling
	failures  int           // tests in a row, before any has helped
	now, last sample

	// These are set while a doubling is on test.
	before      sample
	limitBefore int
	samples     int
}

// A sample is a measurement of a registry's throughput.
type sample struct {
	meter
	busy time.Duration // summed over the connections
}

func (s sample) connections() float64 { return float64(s.busy) / float64(s.time) }

// after returns r after a time d in which the downloads received n bytes. total is their usage during that time.
func (r ramp) after(p *Policy, d time.Duration, n int64, total usage) ramp {
	streaming := total.streaming
	if total.isRelayed && r.limitBefore == 0 {
		r.limit = max(min(r.limit, r.proven), 1) // other nodes are probably downloading the other layers
	}
	r.pause = max(r.pause-d, 0)
	if streaming == 0 {
		r.last = sample{}
		return r
	}
	r.now = sample{meter{r.now.bytes + n, r.now.time + d}, r.now.busy + d*time.Duration(streaming)}
	s := r.now
	if s.time < p.RampStep || (s.time < p.MaxRampStep && s.bytes < 2*p.MinClaim*int64(streaming)) {
		return r
	}
	isSteady := s.rate() < 1.2*r.last.rate() // or TCP's own start would count as a gain
	r.now, r.last = sample{}, s
	if r.limitBefore > 0 {
		added, gained := s.connections()/r.before.connections()-1, s.rate()/r.before.rate()-1
		switch {
		case s.connections() < (r.before.connections()+float64(r.limit))/2: // the new connections have not answered yet
			return r
		case gained >= p.FullGain*added:
			r = ramp{limit: r.limit, proven: r.limit, scales: true}
		case r.samples+1 < p.RampSamples: // TCP may still be speeding up
			r.samples++
			return r
		case gained >= p.MinGain*max(added, 1):
			return ramp{limit: r.limit, proven: r.proven, scales: r.scales, pause: p.RampPause}
		default:
			return r.settled(p, r.limitBefore)
		}
	}
	inUse := max(r.limit, int(math.Round(s.connections())))
	more := inUse
	if r.proven == 0 {
		more = max(inUse/3, 1) // each is a wasted request if the link is full
	}
	if r.pause == 0 && inUse < min(total.useful, p.MaxConnections) && s.connections() > 0.6*float64(r.limit) &&
		s.rate() >= p.MinConnectionRate*s.connections() && (isSteady || r.proven > 0) {
		r.before, r.limitBefore, r.limit = s, r.limit, min(inUse+more, p.MaxConnections)
		// Bytes count in whole reads, a quarter of MinClaim each. A sample ends with one, so it may have most of a read
		// too much. On a slow connection, that would be enough to hide a full gain.
		r.before.bytes -= p.MinClaim / 8
	}
	return r
}

// settled returns r after connections beyond limit have not helped.
func (r ramp) settled(p *Policy, limit int) ramp {
	if r.proven > 0 {
		return ramp{limit: limit, proven: r.proven, pause: p.RampPause}
	}
	pause := max(r.pause, min(p.Memory<<min(r.failures, 8), p.HostMemory))
	return ramp{limit: min(limit, cmp.Or(r.limitBefore, r.limit)), failures: r.failures + 1, pause: pause}
}
