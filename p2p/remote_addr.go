package p2p

import (
	"net/netip"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Via returns the remote IP of the stream's connection and whether the connection is relayed.
func (c *streamConn) Via() (netip.Addr, bool) { return remoteIP(c.stream.Conn().RemoteMultiaddr()) }

// ConnReceived returns the bytes that the stream's connection has received, for all its streams.
func (c *streamConn) ConnReceived() uint64 { return statsOf(c.stream.Conn()).received }

// Via returns the remote IP of a connection to the peer, preferring a direct connection, and whether it is relayed.
// The IP is zero if the peer is not connected.
func (h *Host) Via(id peer.ID) (addr netip.Addr, relayed bool) {
	for _, c := range h.base.Network().ConnsToPeer(id) {
		if addr, relayed = remoteIP(c.RemoteMultiaddr()); !relayed {
			return addr, false
		}
	}
	return addr, relayed
}

// IsNear reports whether the peer is connected without a relay, over loopback or from one of this machine's local
// networks.
func (h *Host) IsNear(id peer.ID) bool {
	addr, relayed := h.Via(id)
	return !relayed && (addr.IsLoopback() || h.plain.lan.Has(addr))
}

func remoteIP(a ma.Multiaddr) (addr netip.Addr, relayed bool) {
	if ip, err := manet.ToIP(a); err == nil {
		addr, _ = netip.AddrFromSlice(ip)
	}
	return addr.Unmap(), isRelayed(a)
}
