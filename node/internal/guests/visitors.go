package guests

import (
	"crypto/rand"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/time/rate"
)

const (
	// rememberFor is how long an address stays in memory after its last request.
	rememberFor = time.Hour
	// maxVisitors bounds the addresses. All further ones share the limits of one.
	maxVisitors = 65_536

	// An address may ask so much at once, and then so much a second. Pages and wrong passwords count as several requests.
	askAtOnce, askPerSecond = 2000, 20
	pageCost, passwordCost  = 10, 100

	// onePull is how long requests for the same image belong together.
	onePull = time.Minute
)

// visitors are the addresses of the last hour. Their times are monotonic, so a clock that jumps changes no limit.
type visitors struct {
	pulls int // an hour; negative: no limit

	mu     sync.Mutex
	all    map[netip.Prefix]*visitor
	others *visitor
}

func newVisitors(pulls int) *visitors {
	v := &visitors{pulls: pulls, all: map[netip.Prefix]*visitor{}}
	v.others = v.newVisitor()
	return v
}

type visitor struct {
	alias  string        // stands for the address in statistics; it is random
	places chan struct{} // a token for each request that is being answered
	asks   *rate.Limiter
	limit  int
	seen   time.Time // guarded by the mutex of visitors

	mu     sync.Mutex
	pulls  []time.Time // of the last hour, the oldest first
	recent []recent
}

// pull is an image, and the tag by which it was asked for.
type pull struct {
	root digest.Digest
	tag  string
}

type recent struct {
	pull
	at      time.Time
	counted bool
}

func (v *visitors) newVisitor() *visitor {
	return &visitor{alias: "guest-" + strings.ToLower(rand.Text()[:10]), places: make(chan struct{}, perAddress), asks: rate.NewLimiter(askPerSecond, askAtOnce), limit: v.pulls}
}

// networkOf is what counts as one address: with IPv6 everybody has a whole network.
func networkOf(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	p, _ := a.Prefix(min(a.BitLen(), 64))
	return p
}

func (v *visitors) of(a netip.Addr) *visitor {
	network := networkOf(a)
	v.mu.Lock()
	defer v.mu.Unlock()
	one := v.all[network]
	if one == nil && len(v.all) >= maxVisitors {
		return v.others
	}
	if one == nil {
		one = v.newVisitor()
		v.all[network] = one
	}
	one.seen = time.Now()
	return one
}

func (v *visitors) forget() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for network, one := range v.all {
		if time.Since(one.seen) >= rememberFor && len(one.places) == 0 {
			delete(v.all, network)
		}
	}
}

// ask counts a request, or says how long it has to wait.
func (v *visitor) ask(cost int) (wait time.Duration) {
	if v.asks.AllowN(time.Now(), cost) {
		return 0
	}
	return time.Duration(cost) * time.Second / askPerSecond
}

// pull hears of a request for a manifest. It reports whether that begins a pull, and of which tag; or how long it has
// to wait. A HEAD begins none, but may name the tag of the next.
func (v *visitor) pull(p pull, isRoot, isHead bool) (begins bool, tag string, wait time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	now := time.Now()
	v.pulls = slices.DeleteFunc(v.pulls, func(at time.Time) bool { return now.Sub(at) >= time.Hour })
	v.recent = slices.DeleteFunc(v.recent, func(r recent) bool { return now.Sub(r.at) >= onePull })
	var before recent
	if i := slices.IndexFunc(v.recent, func(r recent) bool { return r.root == p.root }); i >= 0 {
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
	v.recent = append(v.recent[max(0, len(v.recent)-4*perAddress):], recent{p, now, !isHead})
	return !isHead, p.tag, 0
}
