//go:build e2e

package network

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/anacrolix/dht/v2"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/p2p/swarm"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// enterBitTorrentLab is fixture.EnterSandbox for tests with BitTorrent clients. Loopback carries multicast there, and
// has the addresses 10.77.0.1 to .60 and those of mainline. The usual bootstrap hosts resolve to the first of the latter.
func enterBitTorrentLab(t *testing.T) bool {
	t.Helper()
	if !fixture.EnterSandbox(t, sandbox.Bookworm) {
		return false
	}
	tool.New(t, "sh").Must("-ec", `
		echo "$0 router.bittorrent.com dht.libtorrent.org router.utorrent.com dht.transmissionbt.com" >>/etc/hosts
		ip link set lo multicast on
		ip route add 224.0.0.0/4 dev lo
		for i in $(seq 60); do ip addr add 10.77.0.$i/24 dev lo; done
		for i in $(seq $1); do ip addr add 10.78.$i.1/24 dev lo; done`,
		mainline(0).Addr().String(), strconv.Itoa(mainlines))
	return true
}

// announceServer is an HTTP tracker (BEP 3, BEP 23) for one test.
type announceServer struct {
	url string

	mu    sync.Mutex
	only  string                      // guarded by mu; told in place of those who announce
	nodes map[uint16]netip.AddrPort   // guarded by mu; whose announcements come from another address
	peers map[string][]netip.AddrPort // guarded by mu; by infohash
}

// tell has the tracker tell of one address only.
func (a *announceServer) tell(only string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.only = only
}

func newTracker(t *testing.T, ip string) *announceServer {
	t.Helper()
	l, err := net.Listen("tcp", ip+":0")
	if err != nil {
		t.Fatal(err)
	}
	a := &announceServer{url: "http://" + l.Addr().String() + "/announce", peers: map[string][]netip.AddrPort{}, nodes: map[uint16]netip.AddrPort{}}
	srv := &http.Server{Handler: a}
	go func() { _ = srv.Serve(l) }()
	t.Cleanup(func() { _ = srv.Close() })
	return a
}

// knows tells where a node is whose announcements come from another address.
func (a *announceServer) knows(addr string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	at := netip.MustParseAddrPort(addr)
	a.nodes[at.Port()] = at
}

func (a *announceServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	port, err := strconv.ParseUint(q.Get("port"), 10, 16)
	from, err2 := netip.ParseAddrPort(r.RemoteAddr)
	if err = errors.Join(err, err2); err != nil {
		fmt.Fprint(w, "d14:failure reason7:no porte")
		return
	}
	self, ih := netip.AddrPortFrom(from.Addr(), uint16(port)), q.Get("info_hash")
	a.mu.Lock()
	defer a.mu.Unlock()
	if at, ok := a.nodes[self.Port()]; ok {
		self = at
	}
	known := a.peers[ih]
	if a.only != "" {
		known = []netip.AddrPort{netip.MustParseAddrPort(a.only)}
	}
	var others []byte
	for _, p := range known {
		if p != self {
			ip := p.Addr().As4()
			others = binary.BigEndian.AppendUint16(append(others, ip[:]...), p.Port())
		}
	}
	a.peers[ih] = slices.DeleteFunc(a.peers[ih], func(p netip.AddrPort) bool { return p == self })
	if q.Get("event") != "stopped" && port != 0 {
		a.peers[ih] = append(a.peers[ih], self)
	}
	fmt.Fprintf(w, "d8:intervali5e12:min intervali1e5:peers%d:%se", len(others), others)
}

// mainlines are the nodes of BitTorrent's mainline DHT. Transmission asks nothing of one
// in which it knows fewer than nine.
const mainlines = 12

// mainline is where one of them is: each on a network of its own, for libtorrent knows
// but one node of each.
func mainline(i int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 78, byte(1 + i%mainlines), 1}), 6881)
}

// startMainline starts them.
func startMainline(t *testing.T) {
	t.Helper()
	for i := range mainlines {
		s, err := swarm.New(swarm.Config{
			DHT: true, DHTListen: mainline(i).String(), DHTBootstrap: []string{mainline(i + 1).String(), mainline(i + 5).String()},
		}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
		ended := make(chan error, 1)
		go func() { ended <- s.Run(ctx) }()
		t.Cleanup(func() {
			cancel()
			<-ended
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	testnet.Await(t, "the DHT's nodes to know each other", func() bool { return reachableInMainline(t) >= mainlines/2 })
}

// reachableInMainline counts the nodes that a newcomer finds. If it announced to too few, later lookups would miss them.
func reachableInMainline(t *testing.T) int {
	t.Helper()
	conn, err := net.ListenPacket("udp4", "10.77.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cfg := dht.NewDefaultServerConfig()
	cfg.Conn, cfg.Passive = conn, true
	cfg.StartingNodes = func() ([]dht.Addr, error) { return dht.ResolveHostPorts([]string{mainline(0).String()}) }
	newcomer, err := dht.NewServer(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer newcomer.Close()
	stats, _ := newcomer.BootstrapContext(t.Context())
	return int(stats.NumResponses)
}
