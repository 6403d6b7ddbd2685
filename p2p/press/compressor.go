// Package press tells when it pays to compress what is sent, and bounds what that takes.
package press

import (
	"sync/atomic"
	"time"
)

const (
	// defaultRate is how many bytes a second one core compresses, about.
	defaultRate = 130 << 20
	// highLevelCost is how many times as long it takes to compress a block well.
	highLevelCost = 1.5
	// maxQueued is how many blocks wait to be compressed; another one goes as it is.
	maxQueued = 16
)

// A Press compresses blocks, one at a time: all connections together take one core for that,
// and none waits long.
type Press struct {
	encode Encode
	slot   chan struct{} // has one who compresses
	queued atomic.Int64  // who compress, or wait for it
	rate   atomic.Int64  // bytes a second that it took of late
}

// Encode appends a block to b, compressed well, or in less time.
type Encode func(b, block []byte, well bool) []byte

// New is a press for what encode gives. That is called once at a time.
func New(encode Encode) *Press {
	p := &Press{encode: encode, slot: make(chan struct{}, 1)}
	p.rate.Store(defaultRate)
	return p
}

// Pack appends a block, as it suits the link. False: too many wait.
func (p *Press) Pack(b, block []byte, l *Link) ([]byte, bool) {
	defer p.queued.Add(-1)
	if p.queued.Add(1) > maxQueued {
		return nil, false
	}
	p.slot <- struct{}{}
	defer func() { <-p.slot }()
	began := time.Now()
	b = p.encode(b, block, !l.fast)
	now := float64(len(block)) / max(time.Since(began), time.Microsecond).Seconds()
	if !l.fast {
		now *= highLevelCost
	}
	p.rate.Add((int64(now) - p.rate.Load()) / 8)
	return b, true
}

// Pace is how many bytes a second one more connection could have compressed now.
func (p *Press) Pace() float64 { return float64(p.rate.Load()) / float64(1+p.queued.Load()) }

// Rests lets what was slow for a moment not be taken for slow for ever. It is called for
// each block that goes as it is.
func (p *Press) Rests() { p.rate.Add((defaultRate - p.rate.Load()) / 64) }
