package upstream

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/login"
)

const (
	// maxWait caps a registry's Retry-After delay.
	maxWait = 6 * time.Hour
	// maxInlineWait is the longest rate limit delay that a request waits out instead of failing, because clients are
	// waiting too.
	maxInlineWait = 10 * time.Second
	// A 429 without Retry-After starts a backoff, which doubles from minBackoff. Jitter adds up to a quarter, so the
	// longest pause is a minute.
	minBackoff, maxBackoff = time.Second, 48 * time.Second
	// backoffMemory is how long after a pause another 429 continues its backoff.
	backoffMemory = time.Minute
	// A backoff is only a guess. So new requests that would fail because of it are still sent, at this rate.
	probesPerSecond, probeBurst = 1, 4
)

// RateError means that a registry asked to retry later. It wraps api.ErrRegistryRateLimited, or
// api.ErrRegistryUnreachable if Busy is set.
type RateError struct {
	Until time.Time // when requests may resume
	Busy  bool      // the registry is overloaded (503), not limiting this client
}

func (e *RateError) Error() string {
	return fmt.Sprintf("%v: try again after %s", e.Unwrap(), e.Until.UTC().Format(time.RFC3339))
}

func (e *RateError) Unwrap() error {
	if e.Busy {
		return api.ErrRegistryUnreachable
	}
	return api.ErrRegistryRateLimited
}

// limitKey is the scope of a rate limit: a kind of request and a repository. Docker Hub counts manifest GETs, but not
// HEADs or layers. Other registries limit each repository.
type limitKey struct{ kind, repo string }

// rateLimits holds the rate limits that a registry has imposed. The zero value has none.
type rateLimits struct {
	mu    sync.Mutex
	byKey *lru.LRU[limitKey, rateLimit] // nil until the first limit
}

type rateLimit struct {
	RateError
	logins []login.Secret // credentials in use when the limit was hit; others may have a higher limit
	since  time.Time      // when it was hit
	// These are zero if the registry said when the limit ends.
	backoff time.Duration // the pause without jitter
	probes  *rate.Limiter
}

// isLong reports whether the registry named a delay that requests do not wait out.
func (x rateLimit) isLong() bool { return x.backoff == 0 && x.Until.Sub(x.since) > maxInlineWait }

// maxLimits is the number of rate limits remembered per registry.
const maxLimits = 1000

// record saves the limit x, which a request sent at sentAt has hit. If x.Until is zero, it backs off.
func (l *rateLimits) record(key limitKey, x rateLimit, sentAt time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byKey == nil {
		l.byKey = lru.New[limitKey, rateLimit](maxLimits)
	}
	if x.Until.IsZero() {
		last, _ := l.byKey.Get(key)
		switch {
		case !slices.Equal(last.logins, x.logins), sentAt.Sub(last.Until) > backoffMemory:
			last.backoff = 0
		case sentAt.Before(last.Until):
			return // concurrent requests and probes count as one
		}
		x.backoff = min(max(2*last.backoff, minBackoff), maxBackoff)
		x.Until = x.since.Add(retry.Jitter(x.backoff, 1, 1.25))
		x.probes = rate.NewLimiter(probesPerSecond, probeBurst)
	}
	l.byKey.Set(key, x)
}

// hasBackoff reports whether key has a backoff whose last pause began no later than at.
func (l *rateLimits) hasBackoff(key limitKey, at time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byKey == nil {
		return false
	}
	x, _ := l.byKey.Peek(key)
	return x.backoff > 0 && !x.since.After(at)
}

// endBackoff forgets the backoff for key, which must have had one.
func (l *rateLimits) endBackoff(key limitKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if x, _ := l.byKey.Peek(key); x.backoff > 0 {
		l.byKey.Delete(key)
	}
}

// find returns the active rate limit for a key. If two repositories have long limits for the same kind of request, it
// assumes that all have.
func (l *rateLimits) find(key limitKey, now time.Time) (rateLimit, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var first rateLimit
	if l.byKey == nil {
		return first, false
	}
	n := 0
	for s, x := range l.byKey.All() {
		switch {
		case now.Sub(x.Until) > backoffMemory:
			l.byKey.Delete(s)
		case !now.Before(x.Until):
		case s == key:
			return x, true
		case s.kind == key.kind && x.isLong():
			if n++; n == 1 || x.Until.Before(first.Until) {
				first = x
			}
		}
	}
	return first, n > 1
}

// clear removes the rate limits for the key's kind of request, in all repositories.
func (l *rateLimits) clear(key limitKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for s := range l.byKey.All() {
		if s.kind == key.kind {
			l.byKey.Delete(s)
		}
	}
}

// parseRateLimit reports whether res is a 429, or a 503 with Retry-After, and returns when to retry. That
// time is zero if res names none.
func parseRateLimit(res *http.Response, now time.Time) (RateError, bool) {
	busy := res.StatusCode == http.StatusServiceUnavailable && res.Header.Get("Retry-After") != ""
	if res.StatusCode != http.StatusTooManyRequests && !busy {
		return RateError{}, false
	}
	after := res.Header.Get("Retry-After")
	if after == "" {
		after = res.Header.Get("X-Retry-After") // Docker Hub sends this, as a Unix time
	}
	if after == "" {
		return RateError{}, true
	}
	serverNow := now // the current time on the registry's clock
	if t, err := http.ParseTime(res.Header.Get("Date")); err == nil {
		serverNow = t
	}
	return RateError{Until: now.Add(retryAfter(after, serverNow)), Busy: busy}, true
}

// retryAfter parses a Retry-After value given as seconds, a date or a Unix time. It defaults to one minute.
func retryAfter(s string, now time.Time) time.Duration {
	const unix = 1_000_000_000 // larger values (over 30 years) are Unix times
	s = strings.TrimSpace(s)
	wait := time.Minute
	if n, err := strconv.ParseFloat(s, 64); err == nil && n >= 0 && n < unix*1e4 {
		switch {
		case n > unix*100: // milliseconds
			wait = time.UnixMilli(int64(n)).Sub(now)
		case n > unix:
			wait = time.Unix(int64(n), 0).Sub(now)
		default:
			wait = time.Duration(min(n, maxWait.Seconds()) * float64(time.Second))
		}
	} else if t, err := http.ParseTime(s); err == nil {
		wait = t.Sub(now)
	}
	return min(max(wait, time.Second), maxWait)
}

// limitsOf returns the limits of requests with these logins. All anonymous requests to a host share one set.
func (v *request) limitsOf(logins []login.Secret) *rateLimits {
	switch {
	case v.storage != nil:
		return &v.ranged.storageLimits
	case v.client != nil:
		return &v.ranged.clientLimits
	case len(logins) > 0 || v.hasFixedCredentials(v.to):
		return &v.limits
	}
	v.c.limitsMu.Lock()
	defer v.c.limitsMu.Unlock()
	l, ok := v.c.anonymousLimits.Get(v.host)
	if !ok {
		l = new(rateLimits)
		v.c.anonymousLimits.Set(v.host, l)
	}
	return l
}

// usesNodeLogins reports whether the node's logins decide which limits apply to v.
func (v *request) usesNodeLogins() bool { return v.storage == nil && v.client == nil }

// logins returns the node's logins that v may send. It may run a credential helper.
func (v *request) logins() []login.Secret {
	if !v.usesNodeLogins() {
		return nil
	}
	logins, _ := v.keys.Logins(v.url(v.schemes()[0]))
	return logins
}

// updateLimits records what the response to a request sent at sentAt says about rate limits.
func (v *request) updateLimits(res *http.Response, sentAt time.Time) (isLimited bool) {
	now := v.c.cfg.Now()
	if x, ok := parseRateLimit(res, now); ok {
		if !x.Busy {
			v.c.rateLimited.Add(1)
			v.c.limitedAt.Set(v.host, now)
		}
		logins := v.logins()
		v.limitsOf(logins).record(v.limitKey, rateLimit{RateError: x, logins: logins, since: now}, sentAt)
		return true
	}
	for _, l := range []*rateLimits{&v.limits, v.limitsOf(nil)} {
		if res.StatusCode < http.StatusBadRequest && l.hasBackoff(v.limitKey, sentAt) && l == v.limitsOf(v.logins()) {
			l.endBackoff(v.limitKey)
		}
	}
	return false
}

// WasLimited reports whether ref's registry has answered 429 within the given time. That includes responses which a
// retry has hidden from the caller, but not those to a client's own login for a manifest.
func (c *Client) WasLimited(ref Ref, within time.Duration) bool {
	r, err := c.routeOf(ref)
	if err != nil {
		return false
	}
	at, ok := c.limitedAt.Get(r.server.host)
	return ok && c.cfg.Now().Sub(at).Abs() < within
}

// awaitRateLimit waits for the request's rate limit to end. It returns a RateError if the limit lasts beyond deadline.
// Requests for manifests wait for no backoff: their callers may hold up others who have a better login.
func (v *request) awaitRateLimit(deadline time.Time, isFirstTry bool) error {
	s := v.hostClient
	for {
		now := s.c.cfg.Now()
		x, ok := s.limits.find(v.limitKey, now)
		if !ok || !v.usesNodeLogins() {
			x, ok = v.limitsOf(nil).find(v.limitKey, now)
		}
		if !ok {
			return nil
		}
		if !slices.Equal(v.logins(), x.logins) {
			if len(x.logins) > 0 {
				s.limits.clear(v.limitKey)
			}
			return nil
		}
		if x.Until.After(deadline) || (x.backoff > 0 && v.isForManifest()) {
			if x.backoff > 0 && isFirstTry && x.probes.AllowN(now, 1) {
				return nil
			}
			return &x.RateError
		}
		done := markQueued(v.ctx)
		waited := s.c.pause(v.ctx, x.Until.Sub(now))
		if done(); !waited {
			return context.Cause(v.ctx)
		}
	}
}
