package p2p

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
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
)

const (
	// mdnsPrefix begins each text that has an address (github.com/libp2p/specs, discovery/mdns).
	mdnsPrefix = "dnsaddr="
	// maxNeighbourAddrs bounds the addresses that one neighbour is believed to have.
	maxNeighbourAddrs = 16
	// maxNeighbourDials bounds the neighbours that are called at once.
	maxNeighbourDials = 64
	// tieBreakDelay is how long the one of two neighbours with the greater id waits for the other's
	// call, as both hear of each other.
	tieBreakDelay = 500 * time.Millisecond
	// livenessTimeout bounds the question whether a connection lives.
	livenessTimeout = 2 * time.Second
)

// discover finds peers of the same network on the local one by multicast DNS, and copies of
// this node. It is optional: where multicast is not to be had it says so and tries again later.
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

// mdnsInstance names a peer in a service. Others know it by that without having heard it, and
// can say that it need not answer.
func mdnsInstance(id peer.ID) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:16])
}

// mdnsText is what a peer says of itself on a network where this node has these addresses.
func (h *Host) mdnsText(id peer.ID, at []netip.Addr) (out []string) {
	for _, a := range fullAddrs(id, listeningAt(h.base.Network().ListenAddresses(), at)) {
		out = append(out, mdnsPrefix+a)
	}
	return out
}

// listeningAt are the addresses to dial for who has these of its machine's addresses.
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

// parseNeighbour reads what somebody says of itself. Addresses of a loopback lead to this node,
// unless there are no others.
func parseNeighbour(text []string) (info peer.AddrInfo, ok bool) {
	for _, t := range text {
		s, is := strings.CutPrefix(t, mdnsPrefix)
		if !is {
			continue
		}
		one, err := ParseAddr(s)
		if err != nil || info.ID != "" && one.ID != info.ID {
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

// neighbours are the peers that are found.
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

// known are the neighbours that are connected: all others are to answer.
func (n *neighbours) known() (out []string) {
	for _, id := range n.host.base.Network().Peers() {
		if slices.ContainsFunc(n.host.base.Network().ConnsToPeer(id), func(c network.Conn) bool { return isLANAddr(c.RemoteMultiaddr()) }) {
			out = append(out, mdnsInstance(id))
		}
	}
	return out
}

// onFound connects to who is not connected yet.
func (n *neighbours) onFound(info peer.AddrInfo) {
	select {
	case n.slots <- struct{}{}:
	default:
		return // it is heard again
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
	if n.host.ID() > info.ID {
		if !retry.Sleep(ctx, tieBreakDelay) {
			return ctx.Err()
		}
	}
	return n.host.connectBy(ctx, info, ByNeighbour)
}

// isConnectedAt says whether a neighbour is connected. One that was connected elsewhere may have moved,
// and left connections behind that died without a word.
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
