package mirror

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// unreachableIdleTTL is how long a registry is asked on from which nobody pulls any more. After
	// that the next pull finds out how it is.
	unreachableIdleTTL = 10 * time.Minute
	// roundsPerOwnProbe is how often a node asks the registry itself although it is for another member
	// to do it, whose way there may be broken.
	roundsPerOwnProbe = 4
	// maxUnreachable bounds the registries remembered as away.
	maxUnreachable = 128
	// recoveryTimeout is how long a pull waits for a registry that is away, for it may be back. One that
	// refuses the connection costs no time at all.
	recoveryTimeout = 300 * time.Millisecond
	// recentSuccessTTL is how long a registry gets more time for an answer after it gave one.
	recentSuccessTTL = 10 * time.Minute
)

// unreachableHosts are the registries that do not answer.
type unreachableHosts struct {
	ctx  context.Context
	stop context.CancelFunc

	mu          sync.Mutex
	byHost      map[string]*outage            // by host
	lastSuccess *cache.LRU[string, time.Time] // by host
	failing     failingHosts
	running     sync.WaitGroup

	memberCooldown transfers.Cooldown // of the site, who say nothing either
}

// outage is one of them.
type outage struct {
	ref         upstream.Ref // what it is asked
	since       time.Time
	err         error     // why; nil: it said nothing so far
	lastFailure time.Time // the last time
	lastWanted  time.Time // by a client, the last time
	staleServed int       // older answers that served meanwhile
	stop        context.CancelFunc
}

func hostOf(ref upstream.Ref) string {
	host, _, _ := strings.Cut(ref.Repository(), "/")
	return host
}

// touch tells whether a registry is away from which somebody pulls.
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

// UnreachableRegistry is a registry from which somebody pulls, and which does not answer, or only with
// errors.
type UnreachableRegistry struct {
	Host  string    `json:"host"`
	Since time.Time `json:"since"`
	Old   int       `json:"old_answers"` // number of pulls that got an older image since then
}

// Unreachable lists them.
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

// countStale counts an older answer.
func (s *unreachableHosts) countStale(ref upstream.Ref) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.byHost[hostOf(ref)]; a != nil {
		a.staleServed++
	} else if f := s.failureOf(hostOf(ref)); f != nil { // it answered, or its question is about to end
		f.staleServed++
	}
}

// IsUnreachable reports whether a registry does not answer these days.
func (ts *Tags) IsUnreachable(ref upstream.Ref) bool {
	_, is := ts.unreachable.touch(ref)
	return is
}

// timeout is how long a registry may be silent before it counts as away: twice as long as others if
// it answered lately.
func (s *unreachableHosts) timeout(ref upstream.Ref, usually time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at, ok := s.lastSuccess.Get(hostOf(ref)); ok && time.Since(at) < recentSuccessTTL {
		return 2 * usually
	}
	return usually
}

// markUnreachable notes that a registry does not answer what it was asked then, and has it asked until it
// does. Without an error it may only be slow. If it answered others since, it is there.
func (ts *Tags) markUnreachable(ref upstream.Ref, asked time.Time, err error) {
	s, host, now := &ts.unreachable, hostOf(ref), time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.byHost[host]
	if at, _ := s.lastSuccess.Get(host); at.After(asked) {
		return
	}
	if a == nil {
		if s.ctx.Err() != nil || len(s.byHost) >= maxUnreachable {
			return
		}
		ctx, stop := context.WithCancel(s.ctx)
		a = &outage{ref: ref, since: now, lastWanted: now, stop: stop}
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

// markReachable notes that a registry answers.
func (ts *Tags) markReachable(ref upstream.Ref) {
	ts.unreachable.mu.Lock()
	defer ts.unreachable.mu.Unlock()
	ts.unreachable.remove(hostOf(ref))
	ts.unreachable.lastSuccess.Set(hostOf(ref), time.Now())
}

// remove forgets an absence. The caller holds mu.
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

// isWanted reports whether somebody pulled from a registry of late. Else it is forgotten.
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

// probeUntilReachable asks for a registry until it answers, which ends ctx.
func (ts *Tags) probeUntilReachable(ctx context.Context, a *outage) {
	backoff := retry.Backoff{Min: ts.pullConfig.Away, Max: ts.pullConfig.AwayMost}
	pause := backoff.Min
	for turn := 1; retry.Sleep(ctx, pause) && ts.unreachable.isWanted(a); turn++ {
		if turn%roundsPerOwnProbe == 0 || ts.shouldProbe(ctx, a) {
			ts.probe(ctx, a.ref)
		}
		pause = backoff.Next(pause)
	}
}

// probe asks a registry, and waits for what comes of it.
func (ts *Tags) probe(ctx context.Context, ref upstream.Ref) {
	q, leave, err := ts.startQuery(ref)
	if err != nil {
		return
	}
	defer leave()
	_, _ = awaitQuery(ctx, q) // it is noted by who asked
}
