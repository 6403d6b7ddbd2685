// Package press implements adaptive compression: it compresses outgoing blocks only when that speeds up a transfer,
// and uses at most one core.
package press

import (
	"sync/atomic"
	"time"
)

const (
	// defaultRate is the approximate compression throughput of one core, in bytes per second.
	defaultRate = 130 << 20
	// highLevelCost is the CPU time of the high compression level relative to the fast level.
	highLevelCost = 1.5
	// maxQueued limits the blocks waiting for compression. Further blocks are sent uncompressed.
	maxQueued = 16
)

// A Press is a compressor shared by all connections. It compresses one block at a time and keeps its queue short.
type Press struct {
	encode Encode
	slot   chan struct{} // held while compressing
	queued atomic.Int64  // callers compressing or waiting
	rate   atomic.Int64  // moving average of throughput, in bytes per second
}

// Encode appends the compressed block to b. well selects the high compression level instead of the fast level.
type Encode func(b, block []byte, well bool) []byte

// New returns a Press that compresses with encode, which it never calls concurrently.
func New(encode Encode) *Press {
	p := &Press{encode: encode, slot: make(chan struct{}, 1)}
	p.rate.Store(defaultRate)
	return p
}

// Pack appends block to b, compressed at the level that suits l. It returns false if the queue is full.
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

// Pace returns the compression throughput, in bytes per second, that one more connection would get.
func (p *Press) Pace() float64 { return float64(p.rate.Load()) / float64(1+p.queued.Load()) }

// Rests moves the throughput estimate back towards its default, so that a brief slowdown does not disable compression
// for good. Call it for each block sent uncompressed.
func (p *Press) Rests() { p.rate.Add((defaultRate - p.rate.Load()) / 64) }
