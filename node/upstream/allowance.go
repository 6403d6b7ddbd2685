package upstream

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
)

// Allowance is the remaining pull quota at a registry. Docker Hub reports it in the headers of each manifest response
// (https://docs.docker.com/docker-hub/usage/pulls/):
//
//	ratelimit-limit: 100;w=21600
//	ratelimit-remaining: 76;w=21600
type Allowance struct {
	Registry         string // the host as in image names, such as docker.io
	Limit, Remaining int
	Window           time.Duration // the period that Limit applies to; 0 if unknown
	Checked          time.Time     // when the registry reported these numbers
}

// allowances tracks each registry's pull quota, separately for anonymous requests and those with this node's logins.
type allowances struct {
	mu    sync.Mutex
	byKey *lru.LRU[allowanceKey, Allowance]
}

type allowanceKey struct {
	registry  string
	anonymous bool
}

// maxAllowances limits the number of registry pull quotas that are tracked.
const maxAllowances = 64

// maxAllowanceAge is how long an announced pull limit is remembered at most.
const maxAllowanceAge = 24 * time.Hour

// record updates the registry pull quota stored under the key by from the headers of res. If err is
// api.ErrRegistryRateLimited, it sets the remaining pulls to 0.
func (a *allowances) record(by allowanceKey, res *http.Response, err error, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if errors.Is(err, api.ErrRegistryRateLimited) {
		if was, ok := a.byKey.Get(by); ok {
			was.Remaining, was.Checked = 0, now
			a.byKey.Set(by, was)
		}
		return
	}
	if res == nil {
		return
	}
	left, window, ok := parseRateHeader(res.Header.Get("RateLimit-Remaining"))
	limit, _, known := parseRateHeader(res.Header.Get("RateLimit-Limit"))
	if !ok || !known {
		return
	}
	a.byKey.Set(by, Allowance{by.registry, limit, left, window, now})
}

// isUsedUp reports whether the registry has last said that no pulls are left.
func (a *allowances) isUsedUp(by allowanceKey) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	last, ok := a.byKey.Get(by)
	return ok && last.Remaining == 0
}

// parseRateHeader parses a count and a window in seconds, such as "76;w=21600".
func parseRateHeader(s string) (n int, window time.Duration, ok bool) {
	const most = 1 << 30
	count, rest, _ := strings.Cut(s, ";")
	n, err := strconv.Atoi(strings.TrimSpace(count))
	if err != nil || n < 0 || n > most {
		return 0, 0, false
	}
	if w, found := strings.CutPrefix(strings.TrimSpace(rest), "w="); found {
		if seconds, err := strconv.Atoi(w); err == nil && seconds > 0 && seconds < most {
			window = time.Duration(seconds) * time.Second
		}
	}
	return n, window, true
}

// Allowances returns the unexpired pull quotas that registries last reported. If a registry's anonymous and
// authenticated quotas differ, it returns the lower.
func (c *Client) Allowances() []Allowance {
	now := c.cfg.Now()
	c.allowances.mu.Lock()
	defer c.allowances.mu.Unlock()
	least := map[string]Allowance{}
	for by, a := range c.allowances.byKey.All() {
		if age := now.Sub(a.Checked); (a.Window > 0 && age > a.Window) || age > maxAllowanceAge {
			continue
		}
		if other, ok := least[by.registry]; !ok || a.Remaining < other.Remaining {
			least[by.registry] = a
		}
	}
	return slices.SortedFunc(maps.Values(least), func(a, b Allowance) int { return cmp.Compare(a.Registry, b.Registry) })
}

var errCounted = errors.New("it would count the request towards its pull limit")

// countsPulls reports whether p has announced a pull limit.
func (c *Client) countsPulls(p endpoint) bool {
	at, ok := c.announcedAt.Get(p.host)
	return ok && c.cfg.Now().Sub(at) <= maxAllowanceAge
}
