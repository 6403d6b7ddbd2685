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

	"github.com/dockchains/dockchain/internal/cache"
)

// Allowance is how many pulls a registry still grants. Docker Hub says so with each manifest
// (https://docs.docker.com/docker-hub/usage/pulls/):
//
//	ratelimit-limit: 100;w=21600
//	ratelimit-remaining: 76;w=21600
type Allowance struct {
	Registry         string // as names of images have it: docker.io
	Limit, Remaining int
	Window           time.Duration // in which there are so many; 0: it is not known
	Checked          time.Time     // when the registry said so
}

// allowances are those of registries, with this node's logins and without.
type allowances struct {
	mu    sync.Mutex
	byKey *cache.LRU[allowanceKey, Allowance]
}

type allowanceKey struct {
	registry  string
	anonymous bool
}

// maxAllowances bounds the registries remembered.
const maxAllowances = 64

// record reads what an answer says. A refusal says that there is nothing left.
func (a *allowances) record(by allowanceKey, res *http.Response, err error, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if errors.Is(err, ErrRateLimited) {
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

// parseRateHeader reads "76;w=21600".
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

// Allowances are what registries said last, as long as that holds. Where one grants different
// numbers with a login and without, the smaller one counts.
func (c *Client) Allowances() []Allowance {
	now := c.cfg.Now()
	c.allowances.mu.Lock()
	defer c.allowances.mu.Unlock()
	least := map[string]Allowance{}
	for by, a := range c.allowances.byKey.All() {
		if age := now.Sub(a.Checked); a.Window > 0 && age > a.Window || age > 24*time.Hour {
			continue
		}
		if other, ok := least[by.registry]; !ok || a.Remaining < other.Remaining {
			least[by.registry] = a
		}
	}
	return slices.SortedFunc(maps.Values(least), func(a, b Allowance) int { return cmp.Compare(a.Registry, b.Registry) })
}
