package p2p

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/mdns"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	// mdnsPrefix starts each TXT string that holds an address (github.com/libp2p/specs, discovery/mdns).
	mdnsPrefix = "dnsaddr="
	// maxNeighbourAddrs limits the addresses accepted from one LAN peer.
	maxNeighbourAddrs = 16
	// maxNeighbourDials limits concurrent dials to LAN peers.
	maxNeighbourDials = 64
	// tieBreakDelay is how long the LAN peer with the greater ID waits before dialling, since two peers discover each
	// other at the same time.
	tieBreakDelay = 500 * time.Millisecond
	// livenessTimeout limits the pings that check existing connections to a peer that mDNS found at another address.
	livenessTimeout = 2 * time.Second
)

// errEnoughNeighbours keeps a node from dialling everybody on a LAN that has more nodes than it may have connections.
// It would close them again, and redial them at the next query.
var errEnoughNeighbours = errors.New("enough nodes on the local network are connected")

// discover uses mDNS to find LAN peers, and other nodes that run with this node's key. If multicast is unavailable, it
// logs a warning and retries later.
func (h *Host) discover(ctx context.Context) error {
	n := &neighbours{host: h, ctx: ctx, slots: make(chan struct{}, maxNeighbourDials)}
	for {
		err := mdns.Run(ctx, h.log, n.service(), h.copyService(ctx))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		h.log.Warn("cannot find nodes on the local network", "err", err)
		retry.Sleep(ctx, time.Minute)
	}
}

// mdnsName is the DNS-SD service of a network: "_dc-" and 10 hex digits of the
// SHA-256 of its name, because service names have at most 15 characters
// (RFC 6335).
func mdnsName(network string) string {
	sum := sha256.Sum256([]byte(network))
	return fmt.Sprintf("_dc-%s._udp", hex.EncodeToString(sum[:5]))
}

// mdnsInstance returns a peer's DNS-SD instance name. It is derived from the ID, so that any node can name the peer in
// an mDNS query as already known, which suppresses the peer's response.
func mdnsInstance(id peer.ID) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:16])
}

// mdnsText returns the TXT strings that advertise this node as id on an interface with the given IPs.
func (h *Host) mdnsText(id peer.ID, at []netip.Addr) (out []string) {
	for _, a := range fullAddrs(id, listeningAt(h.base.Network().ListenAddresses(), at)) {
		out = append(out, mdnsPrefix+a)
	}
	return out
}

// listeningAt returns the dialable multiaddrs of the listeners on the given local IPs, expanding wildcards.
func listeningAt(listen []ma.Multiaddr, at []netip.Addr) (out []ma.Multiaddr) {
	for _, ip := range at {
		host, err := manet.FromIP(ip.AsSlice())
		if err != nil {
			continue
		}
		for _, l := range listen {
			first, rest := ma.SplitFirst(l)
			if first == nil || len(rest) == 0 || first.Protocol().Code != host[0].Protocol().Code {
				continue
			}
			if manet.IsIPUnspecified(first.Multiaddr()) || first.Multiaddr().Equal(host) {
				out = append(out, host.Encapsulate(rest))
			}
		}
	}
	slices.SortStableFunc(out, func(a, b ma.Multiaddr) int { return transportRank(a) - transportRank(b) })
	return out
}

// parseNeighbour parses a peer's mDNS TXT strings. It drops loopback addresses, which lead to this machine, unless
// there are no others.
func parseNeighbour(text []string) (info peer.AddrInfo, ok bool) {
	for _, t := range text {
		s, is := strings.CutPrefix(t, mdnsPrefix)
		if !is {
			continue
		}
		one, err := peeraddr.Parse(s)
		if err != nil || (info.ID != "" && one.ID != info.ID) {
			continue
		}
		info.ID, info.Addrs = one.ID, append(info.Addrs, one.Addrs...)
	}
	if outward := filterAddrs(info.Addrs, func(a ma.Multiaddr) bool { return !manet.IsIPLoopback(a) }); len(outward) > 0 {
		info.Addrs = outward
	}
	info.Addrs = info.Addrs[:min(len(info.Addrs), maxNeighbourAddrs)]
	return info, len(info.Addrs) > 0
}

// neighbours dials the peers discovered by mDNS.
type neighbours struct {
	host  *Host
	ctx   context.Context
	slots chan struct{}
}

func (n *neighbours) service() mdns.Service {
	h := n.host
	return mdns.Service{
		Name: mdnsName(h.cfg.Network), Instance: mdnsInstance(h.ID()),
		Text:  func(at []netip.Addr) []string { return h.mdnsText(h.ID(), at) },
		Known: n.known,
		Found: func(text []string) {
			if info, ok := parseNeighbour(text); ok && info.ID != h.ID() {
				n.onFound(info)
			}
		},
	}
}

// known returns the DNS-SD instance names of connected LAN peers, which need not answer this node's mDNS queries.
func (n *neighbours) known() (out []string) {
	for _, id := range n.host.base.Network().Peers() {
		if slices.ContainsFunc(n.host.base.Network().ConnsToPeer(id), func(c network.Conn) bool { return isLANAddr(c.RemoteMultiaddr()) }) {
			out = append(out, mdnsInstance(id))
		}
	}
	return out
}

// onFound connects to a discovered peer in the background.
func (n *neighbours) onFound(info peer.AddrInfo) {
	select {
	case n.slots <- struct{}{}:
	default:
		return // too many dials; a later response retries
	}
	go func() {
		defer func() { <-n.slots }()
		ctx, cancel := context.WithTimeout(n.ctx, dialTimeout)
		defer cancel()
		if err := n.connect(ctx, info); err != nil {
			n.host.log.Debug("neighbour not reached", "peer", info.ID, "err", err)
		}
	}()
}

func (n *neighbours) connect(ctx context.Context, info peer.AddrInfo) error {
	if n.host.isConnectedAt(ctx, info) {
		return nil
	}
	end := n.host.firstDials.beginDiscovered()
	defer end()
	if n.host.ID() > info.ID {
		if !retry.Sleep(ctx, tieBreakDelay) {
			return ctx.Err()
		}
	}
	if len(n.known()) > n.host.cfg.HighWater*2/3 {
		return errEnoughNeighbours
	}
	n.host.gate.permit(info, dialTimeout) // routers can forward mDNS between their subnets
	return n.host.connectBy(ctx, info, ByNeighbour)
}

// isConnectedAt reports whether the peer has a live connection. If none matches the advertised addresses, the peer may
// have moved, so its connections are pinged and dead ones closed.
func (h *Host) isConnectedAt(ctx context.Context, info peer.AddrInfo) bool {
	conns := h.base.Network().ConnsToPeer(info.ID)
	if slices.ContainsFunc(conns, func(c network.Conn) bool {
		return slices.ContainsFunc(info.Addrs, func(a ma.Multiaddr) bool { return sameHost(a, c.RemoteMultiaddr()) })
	}) {
		return true
	}
	ctx, cancel := context.WithTimeout(allowRelay(ctx, "ping"), livenessTimeout)
	defer cancel()
	alive := false
	for _, c := range conns {
		if err := pingConn(ctx, c); err == nil {
			alive = true
			continue
		}
		if err := c.Close(); err != nil {
			h.log.Debug("dead connection not closed cleanly", "peer", info.ID, "err", err)
		}
	}
	return alive
}

func sameHost(a, b ma.Multiaddr) bool {
	x, errX := manet.ToIP(a)
	y, errY := manet.ToIP(b)
	return errX == nil && errY == nil && x.Equal(y)
}
