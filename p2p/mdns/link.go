package mdns

import (
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/lan"
)

const (
	// Those who are to say something wait for a random while, so that not all speak at once.
	minDelay, maxDelay = 20 * time.Millisecond, 120 * time.Millisecond
	// responseInterval lies between two answers on one link, and comes before the first question.
	responseInterval = time.Second
	// announceCount is how often who comes tells so, and maxAnnounceAttempts how often it tries: addresses
	// of IPv6 cannot be used at once.
	announceCount, maxAnnounceAttempts = 2, 6
	// queryBackoffFactor is how much longer each time between questions is than the one before, at most
	// maxQueryInterval; crowdedQueryInterval where there are more neighbours than a question can name.
	queryBackoffFactor, maxQueryInterval, crowdedQueryInterval = 3, 5 * time.Minute, time.Hour
	// maxAddrs bounds the addresses of one interface that are told.
	maxAddrs = 8
)

// A link is an interface on which this node takes part, and what it is to say there, when.
type link struct {
	iface   lan.Interface
	sockets []*lan.Group

	wanted        map[string]bool // services to be told of, by name
	nextAnnounce  time.Time       // when; zero: not
	replyTo       *lan.Group      // who asked hears this one; nil: all are told
	announcesLeft int             // times to tell all unasked
	tried         int
	lastAnnounce  time.Time // told

	nextQuery     time.Time
	queryInterval time.Duration // until the next question
}

func (l *link) addrs() (out []netip.Addr) {
	for _, p := range l.iface.Addrs[:min(len(l.iface.Addrs), maxAddrs)] {
		out = append(out, p.Addr())
	}
	return out
}

func jitter() time.Duration { return minDelay + rand.N(maxDelay-minDelay) }

// restart has all told and asked anew.
func (l *link) restart(services []Service, now time.Time) {
	l.wanted = map[string]bool{}
	l.want(services)
	l.announcesLeft, l.nextAnnounce = announceCount, now.Add(jitter())
	l.queryInterval, l.nextQuery = responseInterval, l.nextAnnounce.Add(responseInterval+jitter())
}

func (l *link) want(services []Service) {
	for _, s := range services {
		l.wanted[s.Name] = true
	}
}

// onQuery has a service told soon to who asked for it, by IPv6 or IPv4. Who asks by both hears
// one answer.
func (l *link) onQuery(service string, v6 bool, now time.Time) {
	if l.announcesLeft > 0 {
		return // all are about to be told
	}
	l.wanted[service] = true
	for _, s := range l.sockets {
		if s.V6 == v6 && (l.nextAnnounce.IsZero() || !v6) {
			l.replyTo = s
		}
	}
	if l.nextAnnounce.IsZero() {
		l.nextAnnounce = now.Add(jitter())
		if next := l.lastAnnounce.Add(responseInterval); l.nextAnnounce.Before(next) {
			l.nextAnnounce = next
		}
	}
}

// recordAnnounce notes what came of telling.
func (l *link) recordAnnounce(services []Service, err error, now time.Time) {
	l.lastAnnounce, l.nextAnnounce, l.replyTo = now, time.Time{}, nil
	clear(l.wanted)
	if l.announcesLeft == 0 {
		return
	}
	if l.tried++; err == nil {
		l.announcesLeft--
	}
	if l.tried == maxAnnounceAttempts {
		l.announcesLeft = 0
	}
	if l.announcesLeft > 0 {
		l.want(services)
		l.nextAnnounce = now.Add(responseInterval)
	}
}

// scheduleQuery sets the time of the next question.
func (l *link) scheduleQuery(crowded bool, now time.Time) {
	most := maxQueryInterval
	if crowded {
		most = crowdedQueryInterval
	}
	l.queryInterval = min(queryBackoffFactor*l.queryInterval, most)
	l.nextQuery = now.Add(retry.Jitter(l.queryInterval, 1, 1.25))
}

// wait is how long nothing is to be said.
func (l *link) wait(now time.Time) time.Duration {
	next := l.nextQuery
	if !l.nextAnnounce.IsZero() && l.nextAnnounce.Before(next) {
		next = l.nextAnnounce
	}
	return max(0, next.Sub(now))
}
