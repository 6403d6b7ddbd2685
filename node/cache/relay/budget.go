package relay

import (
	"slices"
	"sync"
	"time"
)

const (
	// A memoryDownload gets a window of up to MaxWindow bytes while windowBudget lasts, and blobfetch.MinWindow after that.
	MaxWindow, windowBudget = 32 << 20, 128 << 20
	// Up to maxLingering finished downloads stay available for relayLinger. That serves neighbours that are a little
	// late, and covers the time in which containerd syncs its file.
	maxLingering, relayLinger = 32, 30 * time.Second
)

// A Budget limits the windows of running and finished downloads. Its zero value is ready for concurrent use.
type Budget struct {
	mu        sync.Mutex
	used      int64
	lingering []*lingeringRelay // the oldest first
}

// A lingeringRelay has a verified blob, and its client has left.
type lingeringRelay struct {
	relay    *Relay
	reserved int64
	withdraw func() // ends the offer to neighbours; may be called repeatedly
}

// Reserve takes n bytes, if necessary from finished downloads. It reports whether it got them.
func (b *Budget) Reserve(n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.lingering {
		if b.used+n <= windowBudget || l.reserved == 0 {
			continue
		}
		if isReleased := l.relay.releaseWindow(); isReleased {
			b.used, l.reserved = b.used-l.reserved, 0
			l.withdrawIfGone()
		}
	}
	if b.used+n > windowBudget {
		return false
	}
	b.used += n
	return true
}

// Release gives back n reserved bytes.
func (b *Budget) Release(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
}

// Linger takes over the reservation of a finished relay, and stops it later. withdraw ends the offer to neighbours.
func (b *Budget) Linger(r *Relay, reserved int64, withdraw func()) {
	l := &lingeringRelay{relay: r, reserved: reserved, withdraw: withdraw}
	l.withdrawIfGone()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lingering = append(b.lingering, l)
	if len(b.lingering) > maxLingering {
		idle := slices.IndexFunc(b.lingering, func(l *lingeringRelay) bool { return !l.relay.hasReaders() })
		b.remove(b.lingering[max(idle, 0)])
	}
	b.expireLater(l)
}

// expireLater withdraws l after relayLinger, and removes it once its uploads have ended.
func (b *Budget) expireLater(l *lingeringRelay) {
	time.AfterFunc(relayLinger, func() {
		l.withdraw()
		if l.relay.hasReaders() {
			b.expireLater(l)
			return
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		b.remove(l)
	})
}

// remove stops l. The caller holds mu.
func (b *Budget) remove(l *lingeringRelay) {
	l.withdraw()
	l.relay.Stop()
	b.used, l.reserved = b.used-l.reserved, 0
	b.lingering = slices.DeleteFunc(b.lingering, func(other *lingeringRelay) bool { return other == l })
}

func (l *lingeringRelay) withdrawIfGone() {
	if !l.relay.hasStart() {
		l.withdraw()
	}
}
