package mirror

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// unreachableIdleTTL is how long an unreachable registry is probed after the last pull from it. Then the outage is
	// forgotten, and the next pull tests the registry again.
	unreachableIdleTTL = 10 * time.Minute
	// roundsPerOwnProbe is how often, in retry rounds, a node tests an unreachable registry itself. In the other
	// rounds it relies on one chosen peer, whose own route to the registry may be broken.
	roundsPerOwnProbe = 4
	// maxUnreachable limits the registries tracked as unreachable.
	maxUnreachable = 128
	// recoveryTimeout is how long a pull waits for an unreachable registry, in case it has recovered. A refused
	// connection ends the wait at once.
	recoveryTimeout = 300 * time.Millisecond
	// recentSuccessTTL is how long a registry gets a doubled timeout after it has responded.
	recentSuccessTTL = 10 * time.Minute
)

// unreachableHosts is a circuit breaker that tracks registries that do not respond.
type unreachableHosts struct {
	ctx  context.Context
	stop context.CancelFunc

	mu          sync.Mutex
	byHost      map[string]*outage
	lastSuccess *cache.LRU[string, time.Time] // when each registry host last responded
	failing     failingHosts
	running     sync.WaitGroup

	memberCooldown transfers.Cooldown // peers skipped because a tag request to them timed out
}

// outage is the state of one unreachable registry.
type outage struct {
	who         access.Requester // on whose behalf ref is requested; without a client's login
	ref         upstream.Ref     // the tag requested to test whether the registry is back
	since       time.Time
	err         error     // the last error; nil if the registry has only been slow
	lastFailure time.Time // when a request to the registry last failed
	lastWanted  time.Time // when a client last needed the registry
	staleServed int       // pulls answered with a tag's last known digest during the outage
	stop        context.CancelFunc
}

func hostOf(ref upstream.Ref) string {
	host, _, _ := strings.Cut(ref.Repository(), "/")
	return host
}

// touch returns the outage of ref's registry, if any, and records that a client still needs the registry.
func (s *unreachableHosts) touch(ref upstream.Ref) (outage, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.byHost[hostOf(ref)]
	if a == nil {
		return outage{}, false
	}
	a.lastWanted = time.Now()
	return *a, true
}

// UnreachableRegistry is a recently used registry that does not respond, or returns only errors.
type UnreachableRegistry struct {
	Host  string    `json:"host"`
	Since time.Time `json:"since"`
	Old   int       `json:"old_answers"` // number of pulls served from a stale tag during the outage
}

// Unreachable returns the registries that are currently unreachable or failing, sorted by host.
func (ts *Tags) Unreachable() (all []UnreachableRegistry) {
	s := &ts.unreachable
	s.mu.Lock()
	defer s.mu.Unlock()
	for host, a := range s.byHost {
		all = append(all, UnreachableRegistry{host, ts.deps.Clock.Now().Add(-time.Since(a.since)).UTC(), a.staleServed})
	}
	all = s.failing.list(all, ts.deps.Clock.Now())
	slices.SortFunc(all, func(a, b UnreachableRegistry) int { return strings.Compare(a.Host, b.Host) })
	return all
}

// countStale counts a pull that got a tag's last known digest because ref's registry was unavailable.
func (s *unreachableHosts) countStale(ref upstream.Ref) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.byHost[hostOf(ref)]; a != nil {
		a.staleServed++
	} else if f := s.failureOf(hostOf(ref)); f != nil { // it returned an error, or the query is about to fail
		f.staleServed++
	}
}

// IsUnreachable reports whether ref's registry is currently marked as unreachable.
func (ts *Tags) IsUnreachable(ref upstream.Ref) bool {
	_, is := ts.unreachable.touch(ref)
	return is
}

// mayBeSlow reports whether ref's registry may be slow rather than down: it is marked as unreachable for not
// responding in time, but no request to it has failed yet.
func (ts *Tags) mayBeSlow(ref upstream.Ref) bool {
	a, is := ts.unreachable.touch(ref)
	return is && a.err == nil
}

// timeout returns how long ref's registry may stay silent before it counts as unreachable: the given default, doubled
// if it responded recently.
func (s *unreachableHosts) timeout(ref upstream.Ref, base time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, ok := s.lastSuccess.Get(hostOf(ref)); ok && time.Since(at) < recentSuccessTTL {
		return 2 * base
	}
	return base
}

// markUnreachable records that a request sent at the given time got no response, and starts probing the registry. A
// nil err means that the registry may just be slow. It does nothing if the registry has responded since then.
func (ts *Tags) markUnreachable(who access.Requester, ref upstream.Ref, sentAt time.Time, err error) {
	s, host, now := &ts.unreachable, hostOf(ref), time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.byHost[host]
	if at, _ := s.lastSuccess.Get(host); at.After(sentAt) {
		return
	}
	if a == nil {
		if s.ctx.Err() != nil || len(s.byHost) >= maxUnreachable {
			return
		}
		ctx, stop := context.WithCancel(s.ctx)
		a = &outage{who: access.As(who.Role), ref: ref, since: now, lastWanted: now, stop: stop}
		if f := s.failing[host]; f != nil {
			a.since, a.staleServed = f.since, f.staleServed
		}
		if s.byHost == nil {
			s.byHost = map[string]*outage{}
		}
		s.byHost[host] = a
		s.running.Go(func() { ts.probeUntilReachable(ctx, a) })
	}
	delete(s.failing, host)
	if err != nil {
		a.err, a.lastFailure = err, now
	}
}

// markReachable records that ref's registry responded, which ends any outage.
func (ts *Tags) markReachable(ref upstream.Ref) {
	ts.unreachable.mu.Lock()
	defer ts.unreachable.mu.Unlock()
	ts.unreachable.remove(hostOf(ref))
	ts.unreachable.lastSuccess.Set(hostOf(ref), time.Now())
}

// remove ends the outage of host and stops its probes. The caller holds mu.
func (s *unreachableHosts) remove(host string) {
	if a := s.byHost[host]; a != nil {
		a.stop()
		delete(s.byHost, host)
	}
}

func (s *unreachableHosts) stopAll() {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.running.Wait()
}

// isWanted reports whether a client needed the registry within unreachableIdleTTL. If not, it forgets the outage.
func (s *unreachableHosts) isWanted(a *outage) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(a.lastWanted) < unreachableIdleTTL {
		return true
	}
	if host := hostOf(a.ref); s.byHost[host] == a {
		s.remove(host)
	}
	return false
}

// probeUntilReachable probes a registry with backoff until it responds, which cancels ctx, or until no client needs
// it.
func (ts *Tags) probeUntilReachable(ctx context.Context, a *outage) {
	backoff := retry.Backoff{Min: ts.pullConfig.Away, Max: ts.pullConfig.AwayMost}
	pause := backoff.Min
	for turn := 1; retry.Sleep(ctx, pause) && ts.unreachable.isWanted(a); turn++ {
		if turn%roundsPerOwnProbe == 0 || ts.shouldProbe(ctx, a) {
			ts.probe(ctx, a)
		}
		pause = backoff.Next(pause)
	}
}

// probe queries the registry of a, and waits a limited time for the answer.
func (ts *Tags) probe(ctx context.Context, a *outage) {
	q, leave, err := ts.startQuery(a.who, a.ref)
	if err != nil {
		return
	}
	defer leave()
	ctx, cancel := context.WithTimeout(ctx, ts.pullConfig.Patience)
	defer cancel()
	_, _ = awaitQuery(ctx, q) // the query records its own result
}
