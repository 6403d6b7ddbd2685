package guests

import (
	"crypto/rand"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/time/rate"
)

const (
	// visitorTTL is how long a client's IP address and rate limits stay in memory after its last request.
	visitorTTL = time.Hour
	// maxVisitors limits the client IP addresses that get their own rate limits. All further ones share a single set.
	maxVisitors = 65_536

	// requestBurst and requestsPerSecond are the size and refill rate of each client IP address's token bucket. A
	// request for a web page, or with a wrong password, costs several tokens.
	requestBurst, requestsPerSecond = 2000, 20
	pageCost, passwordCost          = 10, 100

	// pullWindow is how long manifest requests for the same image count as one pull.
	pullWindow = time.Minute
)

// visitors holds the rate limits of the client IP addresses seen in the last hour. It uses monotonic time, so clock
// jumps have no effect.
type visitors struct {
	pulls int // pulls allowed per hour; negative for no limit

	mu       sync.Mutex
	all      map[netip.Prefix]*visitor
	overflow *visitor
}

func newVisitors(pulls int) *visitors {
	v := &visitors{pulls: pulls, all: map[netip.Prefix]*visitor{}}
	v.overflow = v.newVisitor()
	return v
}

type visitor struct {
	alias    string        // random id that replaces the IP address in statistics
	slots    chan struct{} // semaphore that limits this address's concurrent requests
	running  atomic.Int64  // number of this address's requests that are being served at full speed
	limiter  *rate.Limiter
	limit    int
	lastSeen time.Time // time of the last request; guarded by the mutex of visitors

	mu     sync.Mutex
	pulls  []time.Time // times of the last hour's pulls, oldest first
	recent []recentPull
}

// pullKey is an image, and the tag by which it was asked for.
type pullKey struct {
	root digest.Digest
	tag  string
}

type recentPull struct {
	pullKey
	at      time.Time
	counted bool
}

func (v *visitors) newVisitor() *visitor {
	return &visitor{
		alias:   "guest-" + strings.ToLower(rand.Text()[:10]),
		slots:   make(chan struct{}, maxRequestsPerAddress),
		limiter: rate.NewLimiter(requestsPerSecond, requestBurst),
		limit:   v.pulls,
	}
}

// subnetOf returns the prefix that counts as one guest: an IPv4 address, or an IPv6 /64, because IPv6 users have a
// whole subnet.
func subnetOf(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	p, _ := a.Prefix(min(a.BitLen(), 64))
	return p
}

func (v *visitors) get(a netip.Addr) *visitor {
	network := subnetOf(a)
	v.mu.Lock()
	defer v.mu.Unlock()
	one := v.all[network]
	if one == nil && len(v.all) >= maxVisitors {
		return v.overflow
	}
	if one == nil {
		one = v.newVisitor()
		v.all[network] = one
	}
	one.lastSeen = time.Now()
	return one
}

func (v *visitors) prune() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for network, one := range v.all {
		if time.Since(one.lastSeen) >= visitorTTL && len(one.slots) == 0 {
			delete(v.all, network)
		}
	}
}

// allowRequest charges cost to the visitor's rate limit. It returns 0 if the request is allowed, or else the time to
// wait.
func (v *visitor) allowRequest(cost int) (wait time.Duration) {
	if v.limiter.AllowN(time.Now(), cost) {
		return 0
	}
	return time.Duration(cost) * time.Second / requestsPerSecond
}

// allowPull counts a manifest request against the visitor's hourly pull limit. begins is true if the request starts a
// new pull, and tag is then the tag being pulled. If the limit is reached, wait is the time until the next pull is
// allowed. A HEAD request is not counted, but its tag is remembered for the GET by digest that follows. isRoot marks a
// request for the image's top-level manifest or index; requests for its other manifests are free once the pull has
// been counted.
func (v *visitor) allowPull(p pullKey, isRoot, isHead bool) (begins bool, tag string, wait time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	now := time.Now()
	v.pulls = slices.DeleteFunc(v.pulls, func(at time.Time) bool { return now.Sub(at) >= time.Hour })
	v.recent = slices.DeleteFunc(v.recent, func(r recentPull) bool { return now.Sub(r.at) >= pullWindow })
	var before recentPull
	if i := slices.IndexFunc(v.recent, func(r recentPull) bool { return r.root == p.root }); i >= 0 {
		if before = v.recent[i]; before.counted && !isRoot {
			return false, "", 0
		}
		v.recent = slices.Delete(v.recent, i, i+1)
	}
	if p.tag == "" && !before.counted {
		p.tag = before.tag
	}
	if !isHead && v.limit > 0 {
		if len(v.pulls) >= v.limit {
			return false, "", time.Hour - now.Sub(v.pulls[0])
		}
		v.pulls = append(v.pulls, now)
	}
	v.recent = append(v.recent[max(0, len(v.recent)-4*maxRequestsPerAddress):], recentPull{p, now, !isHead})
	return !isHead, p.tag, 0
}
