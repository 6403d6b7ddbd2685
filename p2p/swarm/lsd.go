package swarm

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/lan"
)

const (
	// lsdInterval is how often each torrent is told, and lsdPacketGap the least between two
	// packets, with as many torrents in each as fit (BEP 14).
	lsdInterval  = 5 * time.Minute
	lsdPacketGap = time.Minute
	// lsdSpare packets more may go out at once for fetches, here or elsewhere, another one
	// every lsdInterval.
	lsdSpare = 4
	// lsdMaxRate bounds the packets read a second, and the peers called on; lsdBurst those
	// at once.
	lsdMaxRate, lsdBurst = 20, 100
	// lsdMaxPacket bounds a packet, lsdMaxHashesIn the torrents in one that is read, and lsdMaxHashesOut
	// those in one of ours.
	lsdMaxPacket, lsdMaxHashesIn, lsdMaxHashesOut = 1400, 32, 24
)

var lsdGroups = []netip.AddrPort{netip.MustParseAddrPort("239.192.152.143:6771"), netip.MustParseAddrPort("[ff15::efc0:988f]:6771")}

// An lsd is local service discovery (BEP 14): clients of one network tell each
// other by multicast which torrents they share, and where:
//
//	BT-SEARCH * HTTP/1.1
//	Host: 239.192.152.143:6771
//	Port: 4748
//	Infohash: <40 hex>
//	cookie: <random, to know one's own>
//	Complete: yes
//
// The last line is ours, and others pass over it: this node has all of what it names, and
// need not be called on by others who have.
//
// What is seeded is told in turn, a packet a minute, and what is fetched before. Who hears
// that a torrent is wanted which it has calls on the one that told, and tells of it itself,
// as it may be heard of at an address where nobody listens.
type lsd struct {
	s      *Swarm
	cookie string
	in     *rate.Limiter
	dials  *rate.Limiter
	spare  *rate.Limiter
	wake   chan struct{} // a fetch began, here or elsewhere
	*announceQueue

	mu       sync.Mutex
	groups   []*lan.Group    // open
	ifaces   []lan.Interface // joined
	searches map[Infohash]lsdSearch
}

// lsdSearch is a fetch, and one that ended as long as it may not be told again.
type lsdSearch struct {
	announced, next time.Time
	done            bool
}

func newLSD(s *Swarm) *lsd {
	return &lsd{
		s: s, cookie: rand.Text(), wake: make(chan struct{}, 1), announceQueue: newAnnounceQueue(), searches: map[Infohash]lsdSearch{},
		in: rate.NewLimiter(lsdMaxRate, lsdBurst), dials: rate.NewLimiter(lsdMaxRate, lsdBurst),
		spare: rate.NewLimiter(rate.Every(lsdInterval), lsdSpare),
	}
}

func (l *lsd) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var errs []error
	for _, g := range l.groups {
		errs = append(errs, g.Close())
	}
	l.groups = nil
	return errors.Join(errs...)
}

// open takes part in the groups that there are here.
func (l *lsd) open() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, to := range lsdGroups {
		g, err := lan.OpenGroup(to, 1)
		if err != nil {
			l.s.log.Debug("local service discovery", "group", to, "err", err)
			continue
		}
		l.groups = append(l.groups, g)
		go l.listen(g)
	}
}

// run joins the groups wherever it can, and tells what is fetched and seeded.
func (l *lsd) run(ctx context.Context) error {
	l.open()
	interfaces := make(chan []lan.Interface)
	go lan.Watch(ctx, func(now []lan.Interface) {
		select {
		case interfaces <- now:
		case <-ctx.Done():
		}
	})
	select {
	case <-ctx.Done():
		return ctx.Err()
	case now := <-interfaces:
		l.syncInterfaces(now)
	}
	var last time.Time // when a packet went out
	for {
		pause := lsdPacketGap - time.Since(last)
		if pause <= 0 {
			if hashes, whole := l.due(time.Now(), lsdMaxHashesOut); len(hashes) > 0 {
				l.send(l.joined(), hashes, whole)
				last = time.Now()
				continue
			}
			pause = lsdPacketGap
		}
		again := l.announceQueue.wake
		if time.Since(last) < lsdPacketGap {
			again = nil // what is new waits for the next packet
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case now := <-interfaces:
			if fresh := l.syncInterfaces(now); len(fresh) > 0 && l.spare.Allow() {
				hashes, whole := l.current(lsdMaxHashesOut)
				l.send(fresh, hashes, whole)
				l.reannounceAll() // the others follow, from the next minute on
				last = time.Now()
			}
		case <-l.wake:
			if l.spare.Allow() {
				hashes, whole := l.due(time.Now(), lsdMaxHashesOut)
				l.send(l.joined(), hashes, whole)
			}
		case <-again:
		case <-time.After(pause):
		}
	}
}

func (l *lsd) joined() []lan.Interface {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ifaces
}

// current are up to n torrents that others should know of, for those who hear this node for
// the first time.
func (l *lsd) current(n int) (hashes []Infohash, whole bool) {
	l.mu.Lock()
	for ih, one := range l.searches {
		if !one.done && len(hashes) < n {
			hashes = append(hashes, ih)
		}
	}
	l.mu.Unlock()
	if len(hashes) > 0 {
		return hashes, false
	}
	all := l.announced()
	return all[:min(len(all), n)], true
}

// due are up to n torrents to be told now, in one packet: those that are fetched or, where
// there are none, those that are here whole.
func (l *lsd) due(now time.Time, n int) (hashes []Infohash, whole bool) {
	if hashes = l.dueSearches(now, n); len(hashes) > 0 {
		return hashes, false
	}
	for len(hashes) < n {
		ih, gone, wait := l.next(now)
		if wait > 0 {
			break
		}
		l.done(ih, gone, announceResult{interval: lsdInterval}, nil, now)
		if !gone {
			hashes = append(hashes, ih)
		}
	}
	return hashes, true
}

func (l *lsd) dueSearches(now time.Time, n int) []Infohash {
	l.mu.Lock()
	defer l.mu.Unlock()
	var hashes []Infohash
	for ih, one := range l.searches {
		switch {
		case one.done && now.Sub(one.announced) >= lsdPacketGap:
			delete(l.searches, ih)
		case !one.done && !now.Before(one.next) && len(hashes) < n:
			l.searches[ih] = lsdSearch{announced: now, next: now.Add(lsdInterval)}
			hashes = append(hashes, ih)
		}
	}
	return hashes
}

// syncInterfaces joins the groups on interfaces that are new or have other addresses, leaves those
// that are gone, and gives the new ones.
func (l *lsd) syncInterfaces(now []lan.Interface) (fresh []lan.Interface) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, i := range l.ifaces {
		if slices.ContainsFunc(now, i.Same) {
			continue
		}
		for _, g := range l.groups {
			_ = g.Leave(i) // it may be gone, or never have taken part
		}
	}
	for _, i := range now {
		if slices.ContainsFunc(l.ifaces, i.Same) {
			continue
		}
		fresh = append(fresh, i)
		for _, g := range l.groups {
			if !i.Speaks(g.V6) {
				continue
			}
			if err := g.Join(i); err != nil {
				l.s.log.Debug("local service discovery", "interface", i.Name, "err", err)
			}
		}
	}
	l.ifaces = now
	return fresh
}

// listen hears what others tell, until the socket is closed.
func (l *lsd) listen(g *lan.Group) {
	buf := make([]byte, lsdMaxPacket+1)
	for {
		n, via, err := g.Read(buf)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			l.s.log.Debug("local service discovery", "err", err)
			if !retry.Sleep(l.s.ctx, time.Second) {
				return
			}
			continue
		}
		if via.Alone || !l.in.Allow() {
			continue
		}
		if msg, ok := parseLSDMessage(buf[:n]); ok && msg.cookie != l.cookie {
			l.handleMessage(netip.AddrPortFrom(via.From.Addr(), msg.port), msg)
		}
	}
}

func (l *lsd) handleMessage(from netip.AddrPort, m lsdMessage) {
	for _, ih := range m.hashes {
		if f := l.s.fetchOf(ih); f != nil && f.job.Public {
			f.peers.addDiscovered(from)
			f.wakeWatchdog()
		} else if !m.complete && l.s.isSeeded(ih) && l.dials.Allow() {
			l.s.dialLeechers(ih, []netip.AddrPort{from})
			if l.reannounce(ih, time.Now()) {
				l.announceSoon()
			}
		}
	}
}

// reannounce has a torrent told anew as somebody wants it: now, or a minute after it was told last.
func (l *lsd) reannounce(ih Infohash, now time.Time) bool {
	l.announceQueue.mu.Lock()
	if one := l.tasks[ih]; one != nil && one.announced {
		earliest := one.next.Add(lsdPacketGap - lsdInterval)
		if now.Before(earliest) {
			one.next = earliest
		}
		if now.Before(one.next) && one.next.Sub(now) <= lsdPacketGap {
			l.announceQueue.mu.Unlock()
			return false
		}
	}
	l.announceQueue.mu.Unlock()
	return l.expedite(ih)
}

func (l *lsd) announceSoon() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// search tells of a fetch until it ends, so that those who have it come.
func (l *lsd) search(ctx context.Context, ih Infohash) {
	l.mu.Lock()
	told := l.searches[ih].announced // it may have been fetched a moment ago
	l.searches[ih] = lsdSearch{announced: told, next: told.Add(lsdPacketGap)}
	l.mu.Unlock()
	l.announceSoon()
	<-ctx.Done()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.searches[ih] = lsdSearch{announced: l.searches[ih].announced, done: true}
}

func (l *lsd) send(at []lan.Interface, hashes []Infohash, whole bool) {
	addr, ok := l.s.listener.addr.(*net.TCPAddr)
	if !ok || len(hashes) == 0 {
		return // nobody could come, or nothing is to be told
	}
	msg := lsdMessage{port: uint16(addr.Port), hashes: hashes, cookie: l.cookie, complete: whole}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, g := range l.groups {
		msg.v6 = g.V6
		b := msg.encode()
		for _, i := range at {
			from, ok := sourceAddr(i, addr.AddrPort().Addr().Unmap(), g.V6)
			if !ok {
				continue
			}
			if err := g.Send(i, from, b); err != nil {
				l.s.log.Debug("local service discovery", "interface", i.Name, "err", err)
			}
		}
	}
}

// sourceAddr has packets on an interface come from where clients can reach this node: others
// dial the address they come from. False: there it cannot be reached.
func sourceAddr(i lan.Interface, listener netip.Addr, v6 bool) (from netip.Addr, ok bool) {
	switch {
	case !i.Speaks(v6) || v6 && listener.Is4():
		return from, false
	case listener.IsUnspecified(): // that of IPv6 takes IPv4 too
		return from, true
	}
	return listener, listener.Is6() == v6 && slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Addr() == listener })
}

// A lsdMessage is one packet.
type lsdMessage struct {
	port     uint16
	hashes   []Infohash
	cookie   string
	complete bool // the sender has all of what it names
	v6       bool // to the group of IPv6
}

const searchLine = "BT-SEARCH * HTTP/1.1"

func (m lsdMessage) encode() []byte {
	var b strings.Builder
	host := lsdGroups[0]
	if m.v6 {
		host = lsdGroups[1]
	}
	fmt.Fprintf(&b, "%s\r\nHost: %s\r\nPort: %d\r\n", searchLine, host, m.port)
	for _, ih := range m.hashes {
		fmt.Fprintf(&b, "Infohash: %s\r\n", ih)
	}
	fmt.Fprintf(&b, "cookie: %s\r\n", m.cookie)
	if m.complete {
		b.WriteString("Complete: yes\r\n")
	}
	b.WriteString("\r\n\r\n")
	return []byte(b.String())
}

// parseLSDMessage reads a packet; one with anything amiss is none.
func parseLSDMessage(b []byte) (m lsdMessage, ok bool) {
	if len(b) > lsdMaxPacket {
		return m, false
	}
	head, _, ok := strings.Cut(string(b), "\r\n\r\n")
	lines := strings.Split(head, "\r\n")
	if !ok || lines[0] != searchLine {
		return m, false
	}
	for _, line := range lines[1:] {
		key, value, ok := strings.Cut(line, ":")
		if !ok {
			return m, false
		}
		value = strings.TrimSpace(value)
		switch strings.ToLower(key) {
		case "port":
			port, err := strconv.ParseUint(value, 10, 16)
			if err != nil || port == 0 || m.port != 0 {
				return m, false
			}
			m.port = uint16(port)
		case "infohash":
			ih, err := ParseInfohash(strings.ToLower(value))
			if err != nil || len(m.hashes) == lsdMaxHashesIn {
				return m, false
			}
			m.hashes = append(m.hashes, ih)
		case "cookie":
			m.cookie = value
		case "complete":
			m.complete = value == "yes"
		}
	}
	return m, m.port != 0 && len(m.hashes) > 0
}
