package tags

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// outageIdleTTL is how long an outage is remembered after a client last needed the registry.
	outageIdleTTL = 10 * time.Minute
	// RecoveryTimeout is how long a pull with an old answer waits for a silent registry, in case it has recovered.
	RecoveryTimeout = 300 * time.Millisecond
	// recentSuccessTTL is how long a registry gets a doubled timeout after it has responded.
	recentSuccessTTL = 10 * time.Minute
	// outageLogInterval is the least time between two warnings about a registry that fails only some requests.
	outageLogInterval = time.Minute
	// rejectedLoginTTL is how long a rejected login is reported without another check.
	rejectedLoginTTL = 24 * time.Hour
	maxRegistries    = 128
)

// A symptom is how a registry fails.
type symptom int

const (
	healthy     symptom = iota
	sendsErrors         // 429, 5xx or error pages
	rejectsAll          // 401 for public repositories
	noResponse          // it refuses connections, or seeders were faster
	silent              // a request timed out
)

// text describes the symptom to users.
func (s symptom) text() string {
	return [...]string{
		sendsErrors: "it answers with errors",
		rejectsAll:  "it refuses even public images",
		noResponse:  "it does not answer",
		silent:      "it does not answer",
	}[s]
}

// isUnreachable reports whether the registry sends no response at all.
func (s symptom) isUnreachable() bool { return s == noResponse || s == silent }

// symptomOf returns the symptom of a request that failed with err after the given time.
func symptomOf(err error, took time.Duration) symptom {
	switch {
	case !upstream.IsAway(err):
		return sendsErrors
	case took > RecoveryTimeout:
		return silent
	}
	return noResponse
}

// registryHealth tracks the outages of registries, and logs when they begin and end. It decides only how long a
// request waits before it turns to another source, never whether the registry is asked.
type registryHealth struct {
	log *slog.Logger

	mu     sync.Mutex
	byHost *lru.LRU[string, *registryState]
}

type registryState struct {
	outage
	lastSuccess, lastWarning time.Time
	loginRejected            time.Time    // zero if the node's login has worked since
	rejectedFor              upstream.Ref // the request that showed it
	lastPrivate              upstream.Ref // the last private image that the node's login has read
}

func (s registryState) rejectsLogin() bool { return time.Since(s.loginRejected) < rejectedLoginTTL }

// An outage describes how and since when a registry fails. It is zero while the registry is healthy.
type outage struct {
	symptom       symptom
	since         time.Time
	lastWanted    time.Time // when a client last needed the registry
	staleServed   int       // pulls that got an old answer
	isLogged      bool
	isRateLimited bool          // the last failure was a 429
	cause         api.PullCause // of the last failure
}

func newRegistryHealth(log *slog.Logger) *registryHealth {
	return &registryHealth{log: log, byHost: lru.New[string, *registryState](maxRegistries)}
}

// update calls f with the state of ref's registry, and returns the result.
func (h *registryHealth) update(ref upstream.Ref, f func(*registryState)) registryState {
	h.mu.Lock()
	defer h.mu.Unlock()
	s, ok := h.byHost.Get(access.HostOf(ref))
	if !ok {
		s = new(registryState)
		h.byHost.Set(access.HostOf(ref), s)
	}
	if time.Since(s.lastWanted) > outageIdleTTL {
		s.outage = outage{}
	}
	f(s)
	return *s
}

func (h *registryHealth) state(ref upstream.Ref) registryState {
	return h.update(ref, func(*registryState) {})
}

// timeout returns how long a pull that has an old answer waits for ref's registry. base is the configured wait
// (PullConfig.Soon). The result is shorter in an outage, and twice as long if the registry has recently responded.
func (h *registryHealth) timeout(ref upstream.Ref, base time.Duration) time.Duration {
	switch s := h.state(ref); {
	case s.symptom == silent:
		return RecoveryTimeout
	case s.symptom != healthy:
		return base / 2
	case time.Since(s.lastSuccess) < recentSuccessTTL:
		return 2 * base
	}
	return base
}

// fail records the failure of a request that was sent at sentAt, unless the registry has responded since.
func (h *registryHealth) fail(ref upstream.Ref, how symptom, sentAt time.Time, err error) {
	h.update(ref, func(s *registryState) {
		now := time.Now()
		if s.lastSuccess.After(sentAt) {
			return
		}
		if s.symptom == healthy {
			s.since, s.lastWanted = now, now
		}
		s.symptom = how
		s.isRateLimited = errors.Is(err, api.ErrRegistryRateLimited)
		s.cause = transfers.CauseOf(access.HostOf(ref), api.UpstreamError(err))
		if !s.isLogged && now.Sub(s.lastWarning) >= outageLogInterval {
			s.isLogged = true
			s.lastWarning = now
			h.log.Warn("a registry does not answer; using older answers", "registry", access.HostOf(ref), "err", err)
		}
	})
}

// succeed records a response of ref's registry, and ends its outage if it has one.
func (h *registryHealth) succeed(ref upstream.Ref) {
	h.update(ref, func(s *registryState) {
		if s.isLogged {
			h.log.Info("a registry answers again", "registry", access.HostOf(ref),
				"elapsed", time.Since(s.since).Round(time.Second), "old_answers", s.staleServed)
		}
		s.outage = outage{}
		s.lastSuccess = time.Now()
	})
}

func (h *registryHealth) setRejectsLogin(ref upstream.Ref, isRejected bool) {
	var at time.Time
	if isRejected {
		at = time.Now()
	}
	h.update(ref, func(s *registryState) { s.loginRejected, s.rejectedFor = at, ref })
}

// want records that a client needs ref's registry.
func (h *registryHealth) want(ref upstream.Ref) {
	h.update(ref, func(s *registryState) { s.lastWanted = time.Now() })
}

// countStale counts a pull that got an old answer.
func (h *registryHealth) countStale(ref upstream.Ref) {
	h.update(ref, func(s *registryState) {
		s.staleServed++
		s.lastWanted = time.Now()
	})
}

// outages returns the current outages, sorted by host. now is the time of the node's clock.
func (h *registryHealth) outages(now time.Time) (all []api.UnreachableRegistry) {
	for _, c := range h.contacts(now) {
		if c.Symptom != "" {
			all = append(all, api.UnreachableRegistry{Host: c.Host, Since: c.FailingSince, Old: c.OldAnswers})
		}
	}
	return all
}

// RegistryContact describes how a registry has answered this node since its start.
type RegistryContact struct {
	Host           string
	LastAnswer     time.Time
	AnsweredLately bool
	RejectsLogin   bool // the node's login is refused for images that it could read before

	// These are zero unless the registry has an outage.
	Symptom       string
	IsRateLimited bool
	Cause         api.PullCause
	FailingSince  time.Time
	OldAnswers    int
}

// Registries returns the registries that have answered this node or have an outage, sorted by host.
func (ts *Resolver) Registries() []RegistryContact { return ts.health.contacts(ts.deps.Clock.Now()) }

func (h *registryHealth) contacts(now time.Time) (all []RegistryContact) {
	onClock := func(t time.Time) time.Time { return now.Add(-time.Since(t)).UTC() }
	h.mu.Lock()
	defer h.mu.Unlock()
	for host, s := range h.byHost.All() {
		c := RegistryContact{Host: host, RejectsLogin: s.rejectsLogin()}
		if !s.lastSuccess.IsZero() {
			c.LastAnswer, c.AnsweredLately = onClock(s.lastSuccess), time.Since(s.lastSuccess) < recentSuccessTTL
		}
		if s.symptom != healthy && time.Since(s.lastWanted) <= outageIdleTTL {
			c.Symptom = s.symptom.text()
			c.IsRateLimited = s.isRateLimited
			c.Cause = s.cause
			c.FailingSince = onClock(s.since)
			c.OldAnswers = s.staleServed
		}
		if c.Symptom != "" || c.RejectsLogin || !c.LastAnswer.IsZero() {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b RegistryContact) int { return strings.Compare(a.Host, b.Host) })
	return all
}
