package p2p

import (
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Road is the transport used to reach a peer.
type Road string

// The transports, cheapest first.
const (
	RoadTCP   Road = "tcp"
	RoadQUIC  Road = "quic"  // QUIC: half the throughput of TCP, at twice the CPU cost
	RoadRelay Road = "relay" // through a third node, bounded: see Config.RelayBytes
)

// Roads returns all transports, cheapest first.
func Roads() []Road { return []Road{RoadTCP, RoadQUIC, RoadRelay} }

func transportOf(a ma.Multiaddr) Road { return Roads()[transportRank(a)] }

// transportRank is 0 for direct TCP, 1 for other direct and 2 for relayed
// addresses.
func transportRank(a ma.Multiaddr) int {
	rank := 1
	for _, c := range a {
		switch c.Protocol().Code {
		case ma.P_TCP:
			rank = 0
		case ma.P_CIRCUIT:
			return 2
		}
	}
	return rank
}

func isRelayed(a ma.Multiaddr) bool { return transportRank(a) == 2 }

// isLANAddr reports whether a is a direct loopback, private or link-local address.
func isLANAddr(a ma.Multiaddr) bool {
	return !isRelayed(a) && (manet.IsIPLoopback(a) || manet.IsPrivateAddr(a) || manet.IsIP6LinkLocal(a))
}

const (
	// tcpHeadStart is how long QUIC dials are delayed after TCP dials.
	tcpHeadStart = 300 * time.Millisecond
	// lanHeadStart is the delay between dialling a peer's LAN addresses and dialling its public addresses.
	lanHeadStart = 50 * time.Millisecond
	// directHeadStart is how long relay dials are delayed after direct dials.
	directHeadStart = 1500 * time.Millisecond
	// addressDelay is the delay between dials to a peer's equally preferred addresses, such as two for TCP on the LAN.
	addressDelay = 100 * time.Millisecond
	// dialAddrTimeout limits the dial of one address, including handshakes. For LAN addresses libp2p allows five
	// seconds.
	dialAddrTimeout = 8 * time.Second
)

// rankDials staggers the dials to a peer: LAN TCP first, then other TCP, QUIC and relays. No dial waits for the
// previous one to fail, so a dead address costs a fraction of a second. A TCP handshake in progress holds back later
// dials, so costlier transports are used only if cheaper ones fail. headStart is the delay between the TCP and the
// QUIC dials.
func rankDials(headStart time.Duration) network.DialRanker {
	return func(addrs []ma.Multiaddr) []network.AddrDelay {
		var kinds [5][]ma.Multiaddr // LAN TCP, TCP, LAN QUIC, QUIC, relay
		for _, a := range addrs {
			kind := 2 * transportRank(a)
			if kind < 4 && !isLANAddr(a) {
				kind++
			}
			kinds[kind] = append(kinds[kind], a)
		}
		var out []network.AddrDelay
		var at time.Duration
		for kind, delay := range []time.Duration{0, lanHeadStart, headStart, lanHeadStart, directHeadStart} {
			if len(out) > 0 {
				at += delay
			}
			for i, a := range kinds[kind] {
				out = append(out, network.AddrDelay{Addr: a, Delay: at + time.Duration(i)*addressDelay})
			}
		}
		return out
	}
}

// bestConn returns the connection with the cheapest transport.
func bestConn(conns []network.Conn) network.Conn {
	var best network.Conn
	for _, c := range conns {
		if best == nil || transportRank(c.RemoteMultiaddr()) < transportRank(best.RemoteMultiaddr()) {
			best = c
		}
	}
	return best
}
