package mirror

import (
	"time"

	"github.com/dockchains/dockchain/node/upstream"
)

// failingHosts are registries that answer, but only with errors. They are asked at each pull, as nobody waits for
// them; an older image serves meanwhile, as for those that are away. The caller holds the lock.
type failingHosts map[string]*hostFailure // by host

type hostFailure struct {
	since, last time.Time
	staleServed int // older answers that served
}

// recordFailure notes that a registry answered a pull with an error.
func (ts *Tags) recordFailure(ref upstream.Ref) {
	ts.unreachable.mu.Lock()
	defer ts.unreachable.mu.Unlock()
	ts.unreachable.failureOf(hostOf(ref))
}

// failureOf finds what is noted of a registry that fails. It is nil where too many do. The caller holds mu.
func (s *unreachableHosts) failureOf(host string) *hostFailure {
	now := time.Now()
	for host, f := range s.failing {
		if now.Sub(f.last) > unreachableIdleTTL {
			delete(s.failing, host)
		}
	}
	f := s.failing[host]
	if f == nil {
		if len(s.failing) >= maxUnreachable {
			return nil
		}
		if f = (&hostFailure{since: now}); s.failing == nil {
			s.failing = failingHosts{}
		}
		s.failing[host] = f
	}
	f.last = now
	return f
}

// recordSuccess notes that a registry answered a pull.
func (ts *Tags) recordSuccess(ref upstream.Ref) {
	ts.unreachable.mu.Lock()
	defer ts.unreachable.mu.Unlock()
	delete(ts.unreachable.failing, hostOf(ref))
}

// list appends those that failed lately, by the clock of the user.
func (h failingHosts) list(to []UnreachableRegistry, now time.Time) []UnreachableRegistry {
	for host, f := range h {
		if time.Since(f.last) <= unreachableIdleTTL {
			to = append(to, UnreachableRegistry{host, now.Add(-time.Since(f.since)).UTC(), f.staleServed})
		}
	}
	return to
}
