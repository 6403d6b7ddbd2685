package p2p

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	maxRetries    = maxProbes / 4   // most dials per probeWindow to addresses that have failed
	minRetryDelay = 2 * time.Second // after an address's first failure; each further one quadruples it
)

// A probeHistory limits the dials to addresses from the BitTorrent DHT. Its zero value is ready.
type probeHistory struct {
	mu      sync.Mutex
	dials   []time.Time // within probeWindow
	retries []time.Time // those of dials that went to an address in failed
	failed  map[netip.AddrPort]probeFailure
}

type probeFailure struct {
	count   int
	at      time.Time
	wasNode bool // a node answered, but was busy, or a NAT still tracked the ID probe
}

// delay returns how long the address is skipped.
func (f probeFailure) delay(c census) time.Duration {
	switch {
	case f.wasNode && f.count < maxMisses:
		return 0
	case c.hasOutside:
		return probeCooldown
	}
	return retry.Backoff{Min: minRetryDelay, Max: probeCooldown}.Delay(2 * (f.count - 1))
}

// record notes the result of a dial.
func (p *probeHistory) record(at netip.AddrPort, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		delete(p.failed, at)
		return
	}
	if p.failed == nil {
		p.failed = map[netip.AddrPort]probeFailure{}
	}
	_, wasNode := errors.AsType[*peerDialError](err)
	p.failed[at] = probeFailure{count: p.failed[at].count + 1, at: time.Now(), wasNode: wasNode}
}

// expire forgets old dials and failures. A failure outlasts its longest delay, so that the backoff does not restart.
func (p *probeHistory) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	isOld := func(at time.Time) bool { return time.Since(at) >= probeWindow }
	p.dials, p.retries = slices.DeleteFunc(p.dials, isOld), slices.DeleteFunc(p.retries, isOld)
	maps.DeleteFunc(p.failed, func(_ netip.AddrPort, f probeFailure) bool { return time.Since(f.at) > 2*probeCooldown })
}

// isDue reports whether an address has not failed, or may be retried now.
func (p *probeHistory) isDue(at netip.AddrPort, c census) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	f, hasFailed := p.failed[at]
	return !hasFailed || (time.Since(f.at) >= f.delay(c) && len(p.retries) < max(1, maxRetries/c.stride()))
}

// spend counts a dial, and reports whether the rate limit allows it. votes is the number of DHT nodes that returned the
// address; more votes raise the limit.
func (p *probeHistory) spend(at netip.AddrPort, votes int, c census) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	limit := min(maxUnconfirmedProbes+(votes-1)*probesPerVote, maxProbes)
	if len(p.dials) >= max(1, limit/c.stride()) {
		return false
	}
	p.dials = append(p.dials, time.Now())
	if _, hasFailed := p.failed[at]; hasFailed {
		p.retries = append(p.retries, time.Now())
	}
	return true
}
