package mirror

import (
	"time"

	"github.com/dockchains/dockchain/node/upstream"
)

// failingHosts tracks registries that respond, but only with errors. They fail fast, so every pull still tries them
// before falling back to a stale tag. Access requires unreachableHosts.mu.
type failingHosts map[string]*hostFailure // the key is the registry's host

type hostFailure struct {
	since, last time.Time
	staleServed int // pulls answered with a tag's last known digest
}

// recordFailure notes that a registry answered a pull with an error.
func (ts *Tags) recordFailure(ref upstream.Ref) {
	ts.unreachable.mu.Lock()
	defer ts.unreachable.mu.Unlock()
	ts.unreachable.failureOf(hostOf(ref))
}

// failureOf returns the failure record for host, creating or refreshing it. It returns nil if the table is full. The
// caller holds mu.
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

// recordSuccess clears the failure record of ref's registry.
func (ts *Tags) recordSuccess(ref upstream.Ref) {
	ts.unreachable.mu.Lock()
	defer ts.unreachable.mu.Unlock()
	delete(ts.unreachable.failing, hostOf(ref))
}

// list appends the registries that failed recently to the slice to, and returns it. It computes the start of each
// failure by subtracting the elapsed time from now.
func (h failingHosts) list(to []UnreachableRegistry, now time.Time) []UnreachableRegistry {
	for host, f := range h {
		if time.Since(f.last) <= unreachableIdleTTL {
			to = append(to, UnreachableRegistry{host, now.Add(-time.Since(f.since)).UTC(), f.staleServed})
		}
	}
	return to
}
