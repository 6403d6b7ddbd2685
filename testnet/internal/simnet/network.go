// Package simnet is a TCP network in memory, for tests that run in a bubble of testing/synctest.
//
// A host has one IPv4 address, a loopback interface and Unix sockets. Its local network is its /16. Its link joins it
// to all other hosts, and its connections share that link evenly. A path is what lies between the links of two hosts.
//
// Connections carry byte streams with flow control. There are no packets, so there is no loss and no slow start.
package simnet

import (
	"net/netip"
	"sync"
	"syscall"
	"time"
)

// A Link joins a host to the network. Bandwidths are in bytes a second for each direction, and 0 is unlimited.
type Link struct {
	Latency       time.Duration // one way
	Bandwidth     float64       // of all connections together
	ConnBandwidth float64       // of each connection
}

// A Path slows down each connection between two hosts, in addition to their links.
type Path struct {
	Latency       time.Duration // one way
	ConnBandwidth float64       // bytes a second; 0 is unlimited
}

// A Network connects hosts.
type Network struct {
	// mu guards the network with all its hosts, listeners and connections. Nobody holds it while time passes.
	mu    sync.Mutex
	hosts map[netip.Addr]*Host
	names map[string]netip.Addr
	paths map[pair]Path
	cuts  map[pair]int // the number of partitions between two hosts
	conns map[*conn]bool
}

// A pair is two hosts, in the order of their addresses.
type pair [2]*Host

func pairOf(a, b *Host) pair {
	if b.ip.Less(a.ip) {
		return pair{b, a}
	}
	return pair{a, b}
}

// New returns a network without hosts.
func New() *Network {
	return &Network{
		hosts: map[netip.Addr]*Host{},
		names: map[string]netip.Addr{"localhost": localhost()},
		paths: map[pair]Path{},
		cuts:  map[pair]int{},
		conns: map[*conn]bool{},
	}
}

func localhost() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// AddHost adds a host, to which the DNS names resolve. It panics if ip is invalid or taken.
func (n *Network) AddHost(ip string, link Link, names ...string) *Host {
	h := &Host{
		net:         n,
		ip:          netip.MustParseAddr(ip),
		link:        link,
		listeners:   map[endpoint]*listener{},
		ackTimeouts: map[uint16]time.Duration{},
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.hosts[h.ip] != nil {
		panic("two hosts have the address " + ip)
	}
	n.hosts[h.ip] = h
	for _, name := range names {
		n.names[name] = h.ip
	}
	return h
}

// SetPath changes the path between two hosts, also for open connections.
func (n *Network) SetPath(a, b *Host, p Path) { n.change(func() { n.paths[pairOf(a, b)] = p }) }

// Partition silently holds back all traffic between two groups of hosts, until heal is called. Partitions may overlap.
func (n *Network) Partition(some, others []*Host) (heal func()) {
	var pairs []pair
	for _, a := range some {
		for _, b := range others {
			if a != b {
				pairs = append(pairs, pairOf(a, b))
			}
		}
	}
	return n.inject(func(delta int) {
		for _, p := range pairs {
			n.cuts[p] += delta
		}
	})
}

// Close resets all connections.
func (n *Network) Close() {
	n.change(func() {
		for c := range n.conns {
			c.fail(syscall.ECONNRESET)
		}
	})
}

// inject counts a fault up, and returns a function that counts it down once.
func (n *Network) inject(count func(delta int)) (undo func()) {
	n.change(func() { count(+1) })
	return sync.OnceFunc(func() { n.change(func() { count(-1) }) })
}

// change runs f under the lock, and lets all connections notice what it did.
func (n *Network) change(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	for c := range n.conns {
		c.wake()
	}
}

// The methods below need n.mu.

func (n *Network) reachable(from, to *Host) bool { return to != nil && n.cuts[pairOf(from, to)] == 0 }

// route returns the latency and the bandwidth of one connection, with links and path combined.
func (n *Network) route(from, to *Host) Path {
	if from == to {
		return Path{Latency: 20 * time.Microsecond, ConnBandwidth: 1e9}
	}
	p := n.paths[pairOf(from, to)]
	for _, link := range []Link{from.link, to.link} {
		p.Latency += link.Latency
		if link.ConnBandwidth > 0 && (p.ConnBandwidth == 0 || link.ConnBandwidth < p.ConnBandwidth) {
			p.ConnBandwidth = link.ConnBandwidth
		}
	}
	return p
}
