package mdns

import (
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/lan"
)

const (
	// minDelay and maxDelay bound the random delay before sending, which keeps nodes from all sending at once.
	minDelay, maxDelay = 20 * time.Millisecond, 120 * time.Millisecond
	// responseInterval is the minimum time between responses on a network interface, and the delay before the first
	// query.
	responseInterval = time.Second
	// announceCount is the number of unsolicited announcements on a new link. Up to maxAnnounceAttempts are tried,
	// because new IPv6 addresses are not usable immediately.
	announceCount, maxAnnounceAttempts = 2, 6
	// The query interval grows by queryBackoffFactor up to maxQueryInterval, or up to crowdedQueryInterval if the
	// known peers do not fit into one query.
	queryBackoffFactor, maxQueryInterval, crowdedQueryInterval = 3, 5 * time.Minute, time.Hour
	// maxAddrs limits the addresses advertised per interface.
	maxAddrs = 8
)

// A link is a network interface on which mDNS runs, with its schedule of announcements and queries.
type link struct {
	iface   lan.Interface
	sockets []*lan.Group

	wanted        map[string]bool // names of the services to announce next
	nextAnnounce  time.Time       // when to send the next announcement or response; zero if none is scheduled
	replyTo       *lan.Group      // socket for the next response; nil means all
	announcesLeft int             // unsolicited announcements still to send
	tried         int
	lastAnnounce  time.Time

	nextQuery     time.Time
	queryInterval time.Duration // current delay between queries
}

func (l *link) addrs() (out []netip.Addr) {
	for _, p := range l.iface.Addrs[:min(len(l.iface.Addrs), maxAddrs)] {
		out = append(out, p.Addr())
	}
	return out
}

func jitter() time.Duration { return minDelay + rand.N(maxDelay-minDelay) }

// restart schedules the initial mDNS announcements of services, and the first query, on this interface.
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

// onQuery schedules the response to a query for service. v6 says whether the query came over IPv6, and the response
// uses the same IP version. Queries over both versions share one response.
func (l *link) onQuery(service string, v6 bool, now time.Time) {
	if l.announcesLeft > 0 {
		return // an announcement is already scheduled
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

// recordAnnounce records err as the result of sending this node's mDNS records. If the interface's initial
// announcements are not finished, it schedules the next one for services.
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

// scheduleQuery sets the time of the next mDNS query on this interface, with exponential backoff. crowded means that
// the known peers do not fit into one query, and raises the maximum interval.
func (l *link) scheduleQuery(crowded bool, now time.Time) {
	most := maxQueryInterval
	if crowded {
		most = crowdedQueryInterval
	}
	l.queryInterval = min(queryBackoffFactor*l.queryInterval, most)
	l.nextQuery = now.Add(retry.Jitter(l.queryInterval, 1, 1.25))
}

// wait returns the time until the next query or announcement.
func (l *link) wait(now time.Time) time.Duration {
	next := l.nextQuery
	if !l.nextAnnounce.IsZero() && l.nextAnnounce.Before(next) {
		next = l.nextAnnounce
	}
	return max(0, next.Sub(now))
}
