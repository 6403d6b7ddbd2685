package blobfetch

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

// A Pool shares the connections to each registry between downloads. It is safe for concurrent use.
type Pool struct {
	policy Policy
	max    int

	mu    sync.Mutex
	links map[string]*link // by registry
}

// A link is the state of one registry.
type link struct {
	shares    []*Share // the oldest first
	ramp      ramp
	used      time.Time
	trialRate float64
	trialTime time.Time

	hasQuickRanges bool
	pioneer        *Share    // the only download with an extra connection, until hasQuickRanges
	costlyUntil    time.Time // see avoidRanges
}

// A Share is one download's part of a Pool.
type Share struct {
	pool  *Pool
	link  *link
	wake  chan struct{} // receives a value when connections become free
	usage usage
}

// usage is a download's use of its registry.
type usage struct {
	pull       string
	background bool
	isRelayed  bool
	needed     int // connections without which a reader would wait
	useful     int // connections that it could keep busy
	running    int // connections in use
	streaming  int // connections that are delivering
	received   int64

	hasQuickRanges bool
}

// A grant is what a download may use, and what is known about its registry.
type grant struct {
	connections     int
	allowsExtra     bool
	hasGained       bool // extra connections have been faster
	scales          bool // each time that they were added
	hasCostlyRanges bool
	hasTrial        bool // it has lost a trial recently, at trialRate
	trialRate       float64
}

// NewPool returns a Pool that grants at most perRegistry connections to each registry.
func NewPool(policy Policy, perRegistry int) *Pool {
	return &Pool{policy: policy, max: perRegistry, links: map[string]*link{}}
}

// Join adds a download. Those with the same pull count as one when connections are scarce. The caller must call
// [Share.Leave].
func (p *Pool) Join(registry, pull string) *Share {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.links, func(_ string, l *link) bool {
		return len(l.shares) == 0 && time.Since(l.used) > p.policy.HostMemory
	})
	l := p.links[registry]
	if l == nil {
		l = &link{ramp: ramp{limit: 1}, used: time.Now()}
		p.links[registry] = l
	}
	s := &Share{pool: p, link: l, wake: make(chan struct{}, 1), usage: usage{pull: pull}}
	l.shares = append(l.shares, s)
	return s
}

// Leave passes the download's connections on to the others.
func (s *Share) Leave() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.link.shares = slices.DeleteFunc(s.link.shares, func(other *Share) bool { return other == s })
	if s.link.pioneer == s {
		s.link.pioneer = nil
	}
	for _, other := range s.link.shares {
		if s.usage.needed > 0 && other.usage.streaming < other.usage.useful {
			signal(other.wake)
		}
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// update records the download's usage, and returns its grant.
func (s *Share) update(u usage) grant {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	l, policy, now := s.link, &s.pool.policy, time.Now()
	l.ramp = l.ramp.after(policy, now.Sub(l.used), u.received-s.usage.received, l.total())
	l.hasQuickRanges = l.hasQuickRanges || (u.hasQuickRanges && !s.usage.hasQuickRanges)
	u.pull = s.usage.pull
	s.usage, l.used = u, now

	g := grant{
		hasGained:       l.ramp.proven > 0,
		scales:          l.ramp.scales,
		hasCostlyRanges: now.Before(l.costlyUntil),
		hasTrial:        now.Sub(l.trialTime) < policy.Memory,
		trialRate:       l.trialRate,
	}
	if u.needed > 0 {
		all := make([]usage, len(l.shares))
		for i, other := range l.shares {
			all[i] = other.usage
		}
		g.connections = divide(all, l.ramp.limit, s.pool.max)[slices.Index(l.shares, s)]
	}
	g.allowsExtra = g.connections > u.needed && l.total().running < l.ramp.limit &&
		(l.hasQuickRanges || l.pioneer == nil || l.pioneer == s)
	if g.allowsExtra {
		l.pioneer = s
	} else if l.pioneer == s && u.running <= u.needed {
		l.pioneer = nil
	}
	return g
}

func (l *link) total() (sum usage) {
	for _, s := range l.shares {
		sum.streaming, sum.useful = sum.streaming+s.usage.streaming, sum.useful+s.usage.useful
		sum.running += s.usage.running
		sum.isRelayed = sum.isRelayed || s.usage.isRelayed
	}
	return sum
}

// backOff records that the registry has refused a connection beside those that are streaming.
func (s *Share) backOff() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	l := s.link
	limit := min(l.ramp.limit, max(l.total().streaming, 1))
	l.ramp = l.ramp.settled(&s.pool.policy, limit)
}

// avoidRanges records that a range costs the registry as much as the whole blob.
func (s *Share) avoidRanges() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	l, memory := s.link, s.pool.policy.HostMemory
	l.ramp, l.hasQuickRanges, l.costlyUntil = ramp{limit: 1, pause: memory}, false, time.Now().Add(memory)
}

// recordTrial records the registry's rate in a trial that it lost.
func (s *Share) recordTrial(rate float64) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.link.trialRate, s.link.trialTime = rate, time.Now()
}

// divide returns the connections for each download. Needed ones are granted up to hardLimit in all, and useful ones up
// to limit. Clients' pulls come before background work. Each connection goes to the pull with the fewest, and then to
// the one that has received least.
func divide(all []usage, limit, hardLimit int) []int {
	type tally struct{ connections, received int64 }
	byPull, pulls := map[string]*tally{}, make([]*tally, len(all))
	for i, u := range all {
		if byPull[u.pull] == nil {
			byPull[u.pull] = new(tally)
		}
		pulls[i] = byPull[u.pull]
		pulls[i].received += u.received
	}
	granted, total := make([]int, len(all)), 0
	handOut := func(background bool, upTo int, wants func(usage) int) {
		for ; total < upTo; total++ {
			best := -1
			for i, u := range all {
				if u.background == background && granted[i] < wants(u) && (best < 0 || cmp.Or(
					cmp.Compare(pulls[i].connections, pulls[best].connections),
					cmp.Compare(pulls[i].received, pulls[best].received),
					cmp.Compare(granted[i], granted[best]),
				) < 0) {
					best = i
				}
			}
			if best < 0 {
				return
			}
			granted[best]++
			pulls[best].connections++
		}
	}
	for _, background := range []bool{false, true} {
		handOut(background, hardLimit, func(u usage) int { return u.needed })
		handOut(background, min(limit, hardLimit), func(u usage) int { return u.useful })
	}
	return granted
}
