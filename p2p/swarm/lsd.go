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
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// lsdInterval is how often each torrent is announced, and lsdPacketGap the minimum time between packets. A packet
	// lists as many torrents as fit (BEP 14).
	lsdInterval  = 5 * time.Minute
	lsdPacketGap = time.Minute
	// lsdSpare is how many LAN announcement packets may be sent ahead of schedule when this node or a neighbour starts
	// a fetch. The allowance regains one packet every lsdInterval.
	lsdSpare = 4
	// lsdMaxRate (per second) and lsdBurst limit both the packets handled and the peers dialled.
	lsdMaxRate, lsdBurst = 20, 100
	// lsdMaxPacket limits the packet size. lsdMaxHashesIn and lsdMaxHashesOut limit the infohashes per received and
	// sent packet.
	lsdMaxPacket, lsdMaxHashesIn, lsdMaxHashesOut = 1400, 32, 24
)

var lsdGroups = []netip.AddrPort{netip.MustParseAddrPort("239.192.152.143:6771"), netip.MustParseAddrPort("[ff15::efc0:988f]:6771")}

// An lsd implements Local Service Discovery (BEP 14), by which clients on a LAN announce their torrents over
// multicast:
//
//	BT-SEARCH * HTTP/1.1
//	Host: 239.192.152.143:6771
//	Port: 4748
//	Infohash: <40 hex>
//	cookie: <random, to recognize own packets>
//	Complete: yes
//
// The last line is a dockchain extension that other clients ignore. It marks the sender as a seeder, which other
// seeders need not dial.
//
// Seeded torrents are announced in rotation, one packet a minute, and fetches take priority. When a peer wants a
// seeded torrent, the node dials it and also announces the torrent, because the peer may not listen at its source
// address.
type lsd struct {
	s      *Swarm
	cookie string
	in     *rate.Limiter
	dials  *rate.Limiter
	spare  *rate.Limiter
	wake   chan struct{} // this node or a neighbour started a fetch
	*announceQueue

	mu       sync.Mutex
	groups   []*lan.Group    // open multicast sockets
	ifaces   []lan.Interface // interfaces on which the groups are joined
	searches map[metainfo.Infohash]lsdSearch
}

// lsdSearch is the announcement schedule of a fetch. It outlives the fetch by up to lsdPacketGap, to rate-limit
// repeated fetches.
type lsdSearch struct {
	announced, next time.Time
	done            bool
}

func newLSD(s *Swarm) *lsd {
	return &lsd{
		s: s, cookie: rand.Text(), wake: make(chan struct{}, 1), announceQueue: newAnnounceQueue(), searches: map[metainfo.Infohash]lsdSearch{},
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

// open opens and listens on the multicast sockets that this machine supports.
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

// run joins the multicast groups and announces fetched and seeded torrents until ctx is done.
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
	var last time.Time // time of the last packet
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
			again = nil // new torrents wait for the next packet
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case now := <-interfaces:
			if fresh := l.syncInterfaces(now); len(fresh) > 0 && l.spare.Allow() {
				hashes, whole := l.current(lsdMaxHashesOut)
				l.send(fresh, hashes, whole)
				l.reannounceAll() // the remaining torrents follow in later packets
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

// current returns up to n torrents to announce on a new interface. These are the running fetches or, if there are
// none, seeded torrents. whole reports whether they are seeded.
func (l *lsd) current(n int) (hashes []metainfo.Infohash, whole bool) {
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

// due returns up to n torrents that are due for announcement on the LAN. These are running fetches or, if none is due,
// seeded torrents. whole reports whether they are seeded.
func (l *lsd) due(now time.Time, n int) (hashes []metainfo.Infohash, whole bool) {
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

func (l *lsd) dueSearches(now time.Time, n int) []metainfo.Infohash {
	l.mu.Lock()
	defer l.mu.Unlock()
	var hashes []metainfo.Infohash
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

// syncInterfaces updates the multicast group memberships to match now, the current network interfaces. It returns the
// interfaces that are new or changed.
func (l *lsd) syncInterfaces(now []lan.Interface) (fresh []lan.Interface) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, i := range l.ifaces {
		if slices.ContainsFunc(now, i.Same) {
			continue
		}
		for _, g := range l.groups {
			_ = g.Leave(i) // the interface may be gone or never have joined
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

// listen handles incoming announcements until the socket is closed.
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

// reannounce moves up the announcement of a torrent that a peer wants, but keeps lsdPacketGap since the previous one.
// It reports whether the torrent is due now.
func (l *lsd) reannounce(ih metainfo.Infohash, now time.Time) bool {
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

// search announces a fetch on the LAN until ctx is done, so that seeders connect.
func (l *lsd) search(ctx context.Context, ih metainfo.Infohash) {
	l.mu.Lock()
	told := l.searches[ih].announced // set if the torrent was fetched recently
	l.searches[ih] = lsdSearch{announced: told, next: told.Add(lsdPacketGap)}
	l.mu.Unlock()
	l.announceSoon()
	<-ctx.Done()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.searches[ih] = lsdSearch{announced: l.searches[ih].announced, done: true}
}

func (l *lsd) send(at []lan.Interface, hashes []metainfo.Infohash, whole bool) {
	addr, ok := l.s.listener.addr.(*net.TCPAddr)
	if !ok || len(hashes) == 0 {
		return // no listener, or nothing to announce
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

// sourceAddr returns the source address for announcements on i. Peers dial it, so it must match the listener. ok is
// false if the listener is unreachable on i.
func sourceAddr(i lan.Interface, listener netip.Addr, v6 bool) (from netip.Addr, ok bool) {
	switch {
	case !i.Speaks(v6) || (v6 && listener.Is4()):
		return from, false
	case listener.IsUnspecified(): // the IPv6 wildcard also accepts IPv4
		return from, true
	}
	return listener, listener.Is6() == v6 && slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Addr() == listener })
}

// An lsdMessage is a BEP 14 announcement.
type lsdMessage struct {
	port     uint16
	hashes   []metainfo.Infohash
	cookie   string
	complete bool // the sender seeds all listed torrents
	v6       bool // addressed to the IPv6 group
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

// parseLSDMessage parses an announcement. ok is false if any part is malformed.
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
			ih, err := metainfo.ParseInfohash(strings.ToLower(value))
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
