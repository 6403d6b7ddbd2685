package netns

import (
	"math/rand/v2"
	"sync"
	"time"
)

// Link describes a host's connection to the simulated internet. It applies to both directions.
type Link struct {
	// Delay is the one-way delay of each packet.
	Delay time.Duration
	// Loss is the fraction of packets that are dropped, from 0 to 1.
	Loss float64
	// Rate is the bandwidth in bytes per second. Zero means unlimited.
	Rate float64
	// MTU is the maximum packet size in bytes. It is fixed when the host is created. The default is 1500.
	MTU int
	// Queue is the size in bytes of the rate limiter's buffer; further packets are dropped. The default is 50 ms at
	// the full rate, but at least 64 KiB.
	Queue int
}

func (l Link) queue() float64 {
	if l.Queue > 0 {
		return float64(l.Queue)
	}
	return max(l.Rate/20, 64<<10)
}

func (l Link) mtu() int {
	if l.MTU > 0 {
		return min(l.MTU, maxPacket)
	}
	return 1500
}

// maxPacket is the maximum size of an IPv4 packet.
const maxPacket = 1<<16 - 1

// A pipe is one direction of a link. It delivers packets in order.
type pipe struct {
	next func([]byte)

	mu    sync.Mutex
	link  Link
	cut   bool
	rnd   *rand.Rand
	free  time.Time // when the last queued packet finishes transmitting
	wake  chan struct{}
	queue []queuedPacket
	sent  uint64 // bytes delivered
	lost  uint64 // packets dropped
}

type queuedPacket struct {
	due  time.Time
	data []byte
}

func newPipe(link Link, seed uint64, next func([]byte)) *pipe {
	return &pipe{next: next, link: link, rnd: rand.New(rand.NewPCG(seed, 1)), wake: make(chan struct{}, 1)}
}

func (p *pipe) set(l Link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.link = l
}

// setCut sets whether the pipe drops all packets.
func (p *pipe) setCut(cut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = cut
}

// put queues a packet, or drops it according to the link's loss and buffer size. The pipe takes ownership of data.
func (p *pipe) put(data []byte, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cut || p.link.Loss > 0 && p.rnd.Float64() < p.link.Loss {
		p.lost++
		return
	}
	leaves := now
	if p.link.Rate > 0 {
		start := p.free
		if start.Before(now) {
			start = now
		}
		if start.Sub(now).Seconds()*p.link.Rate > p.link.queue() {
			p.lost++
			return
		}
		leaves = start.Add(time.Duration(float64(len(data)) / p.link.Rate * float64(time.Second)))
		p.free = leaves
	}
	p.queue = append(p.queue, queuedPacket{leaves.Add(p.link.Delay), data})
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// run delivers queued packets when they are due, until done is closed.
func (p *pipe) run(done <-chan struct{}) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		wait := p.deliver(time.Now())
		timer.Reset(wait)
		select {
		case <-done:
			return
		case <-p.wake:
		case <-timer.C:
		}
	}
}

// deliver passes all due packets to p.next, and returns the time until the next packet is due.
func (p *pipe) deliver(now time.Time) time.Duration {
	for {
		p.mu.Lock()
		if len(p.queue) == 0 {
			p.queue = nil
			p.mu.Unlock()
			return time.Hour
		}
		first := p.queue[0]
		if wait := first.due.Sub(now); wait > 0 {
			p.mu.Unlock()
			return wait
		}
		p.queue = p.queue[1:]
		cut := p.cut
		if !cut {
			p.sent += uint64(len(first.data))
		}
		p.mu.Unlock()
		if !cut {
			p.next(first.data)
		}
	}
}
