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

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/login"
)

const (
	// maxWait caps a registry's Retry-After delay.
	maxWait = 6 * time.Hour
	// maxInlineWait is the longest rate limit delay that a request waits out instead of failing, because clients are
	// waiting too.
	maxInlineWait = 10 * time.Second
)

// RateError means that a registry asked to retry later. It wraps ErrRateLimited, or ErrUnreachable if Busy is set.
type RateError struct {
	Until time.Time // when requests may resume
	Busy  bool      // the registry is overloaded (503), not limiting this client
}

func (e *RateError) Error() string {
	return fmt.Sprintf("%v: try again after %s", e.Unwrap(), e.Until.UTC().Format(time.RFC3339))
}

func (e *RateError) Unwrap() error {
	if e.Busy {
		return ErrUnreachable
	}
	return ErrRateLimited
}

// limitKey is the scope of a rate limit: a kind of request and a repository. Docker Hub counts manifest GETs, but not
// HEADs or layers. Other registries limit each repository.
type limitKey struct{ kind, repo string }

// rateLimits holds the rate limits that a registry has imposed.
type rateLimits struct {
	mu    sync.Mutex
	byKey *cache.LRU[limitKey, rateLimit]
}

type rateLimit struct {
	RateError
	logins []login.Secret // credentials in use when the limit was hit; others may have a higher limit
}

// maxLimits is the number of rate limits remembered per registry.
const maxLimits = 1000

func (l *rateLimits) record(key limitKey, x rateLimit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.byKey.Set(key, x)
}

// find returns the active rate limit for a key. If two repositories are limited for the same kind of request, it
// assumes that all are.
func (l *rateLimits) find(key limitKey, now time.Time) (rateLimit, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var first rateLimit
	n := 0
	for s, x := range l.byKey.All() {
		switch {
		case !now.Before(x.Until):
			l.byKey.Delete(s)
		case s == key:
			return x, true
		case s.kind == key.kind:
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

// parseRateLimit reports whether res is a 429, or a 503 with Retry-After, and returns when to retry.
func parseRateLimit(res *http.Response, now time.Time) (RateError, bool) {
	busy := res.StatusCode == http.StatusServiceUnavailable && res.Header.Get("Retry-After") != ""
	if res.StatusCode != http.StatusTooManyRequests && !busy {
		return RateError{}, false
	}
	after := res.Header.Get("Retry-After")
	if after == "" {
		after = res.Header.Get("X-Retry-After") // Docker Hub sends this, as a Unix time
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
	if len(logins) > 0 || v.hasFixedCredentials(v.to) {
		return &v.limits
	}
	v.c.limitsMu.Lock()
	defer v.c.limitsMu.Unlock()
	l, ok := v.c.anonymousLimits.Get(v.host)
	if !ok {
		l = &rateLimits{byKey: cache.New[limitKey, rateLimit](maxLimits)}
		v.c.anonymousLimits.Set(v.host, l)
	}
	return l
}

// awaitRateLimit waits for the request's rate limit to end. It returns a RateError if the limit lasts beyond deadline.
func (v *request) awaitRateLimit(deadline time.Time) error {
	s := v.hostClient
	for {
		now := s.c.cfg.Now()
		x, ok := s.limits.find(v.limitKey, now)
		if !ok {
			x, ok = v.limitsOf(nil).find(v.limitKey, now)
		}
		if !ok {
			return nil
		}
		if logins, _ := s.keys.Logins(v.url(v.schemes()[0])); !slices.Equal(logins, x.logins) {
			if len(x.logins) > 0 {
				s.limits.clear(v.limitKey)
			}
			return nil
		}
		if x.Until.After(deadline) {
			return &x.RateError
		}
		done := markQueued(v.ctx)
		waited := s.c.pause(v.ctx, x.Until.Sub(now))
		if done(); !waited {
			return context.Cause(v.ctx)
		}
	}
}
