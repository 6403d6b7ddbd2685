package blobfetch

import "time"

// meterSpan is about how far back a meter looks.
const meterSpan = 8 * time.Second

// A meter measures a rate.
type meter struct {
	bytes int64
	time  time.Duration
}

func (m *meter) add(n int64, d time.Duration) {
	m.bytes, m.time = m.bytes+n, m.time+d
	if m.time > meterSpan {
		m.bytes, m.time = m.bytes/2, m.time/2
	}
}

// rate returns bytes per second.
func (m meter) rate() float64 { return float64(m.bytes) / max(m.time, time.Millisecond).Seconds() }

// A peerMeter measures all peers together. A slow link delivers a steady trickle. A busy machine, at either end,
// delivers nothing for a moment and then continues at full speed. Dropping that peer would cost a copy from the
// registry, so some pauses are excused.
type peerMeter struct {
	meter
	silence time.Duration // not counted until it ends
	excused time.Duration
}

func (m *peerMeter) receive(n int64, p *Policy) {
	var pause time.Duration
	if m.silence >= p.MinPause {
		pause = min(m.silence, p.MaxPauses-m.excused)
	}
	m.add(n, m.silence-pause)
	m.silence, m.excused = 0, m.excused+pause
}

// timeFor returns how long n bytes take at a rate in bytes per second, but at most a day.
func timeFor(n int64, rate float64) time.Duration {
	return time.Duration(min(float64(n)/max(rate, 1)*float64(time.Second), float64(24*time.Hour)))
}

func bytesIn(d time.Duration, rate float64) int64 { return int64(d.Seconds() * rate) }
