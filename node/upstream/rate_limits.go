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
	// maxWait bounds how long a registry may forbid to be asked.
	maxWait = 6 * time.Hour
	// maxInlineWait is how long a limit is waited out, as clients wait for an answer.
	maxInlineWait = 10 * time.Second
)

// RateError is an ErrRateLimited, or, where the registry is Busy, an ErrUnreachable.
type RateError struct {
	Until time.Time // it wants to be left alone
	Busy  bool      // with everybody: it does not limit who asks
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

// limitKey is what registries limit by itself. Docker Hub counts GETs of manifests, and
// neither HEAD nor layers; others limit a repository.
type limitKey struct{ kind, repo string }

// rateLimits holds the rate limits that a registry has imposed.
type rateLimits struct {
	mu    sync.Mutex
	byKey *cache.LRU[limitKey, rateLimit]
}

type rateLimit struct {
	RateError
	logins []login.Secret // that there were; new ones may be let ask more
}

// maxLimits bounds what is remembered.
const maxLimits = 1000

func (l *rateLimits) record(about limitKey, x rateLimit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.byKey.Set(about, x)
}

// find gives the limit that holds for a subject. Where two repositories are limited,
// all are.
func (l *rateLimits) find(about limitKey, now time.Time) (rateLimit, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var first rateLimit
	n := 0
	for s, x := range l.byKey.All() {
		switch {
		case !now.Before(x.Until):
			l.byKey.Delete(s)
		case s == about:
			return x, true
		case s.kind == about.kind:
			if n++; n == 1 || x.Until.Before(first.Until) {
				first = x
			}
		}
	}
	return first, n > 1
}

// clear lets a subject be asked again, and all others of its kind.
func (l *rateLimits) clear(about limitKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for s := range l.byKey.All() {
		if s.kind == about.kind {
			l.byKey.Delete(s)
		}
	}
}

// parseRateLimit reads an answer that says to come again later.
func parseRateLimit(res *http.Response, now time.Time) (RateError, bool) {
	busy := res.StatusCode == http.StatusServiceUnavailable && res.Header.Get("Retry-After") != ""
	if res.StatusCode != http.StatusTooManyRequests && !busy {
		return RateError{}, false
	}
	after := res.Header.Get("Retry-After")
	if after == "" {
		after = res.Header.Get("X-Retry-After") // Docker Hub's, in unix time
	}
	there := now // by its clock
	if t, err := http.ParseTime(res.Header.Get("Date")); err == nil {
		there = t
	}
	return RateError{Until: now.Add(retryAfter(after, there)), Busy: busy}, true
}

// retryAfter reads seconds, a date or unix time. Where it says nothing, a minute is
// waited.
func retryAfter(s string, now time.Time) time.Duration {
	const unix = 1_000_000_000 // seconds: more would be thirty years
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

// awaitRateLimit waits until a subject may be asked, if that is soon.
func (v *request) awaitRateLimit(deadline time.Time) error {
	s := v.hostClient
	for {
		now := s.c.cfg.Now()
		x, ok := s.limits.find(v.limitKey, now)
		if !ok {
			return nil
		}
		if logins, _ := s.keys.Logins(v.url(v.schemes()[0])); !slices.Equal(logins, x.logins) {
			s.limits.clear(v.limitKey)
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
