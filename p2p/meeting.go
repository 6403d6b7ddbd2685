package p2p

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"

	"github.com/dockchains/dockchain/p2p/meeting"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	// strandedCheckInterval is how often a node checks whether it must listen for callers, if nothing else prompts it.
	strandedCheckInterval = time.Minute
	callDialTimeout       = 5 * time.Second
)

// meetings is the host's part in package meeting.
type meetings struct {
	socket  meetingSocket
	service atomic.Pointer[meeting.Service] // nil before Run
	started chan struct{}                   // closed once service is set
	check   chan struct{}                   // prompts a check whether the node is stranded
}

// newMeetings returns nil unless the node takes part. That needs a QUIC listener for IPv4.
func newMeetings(cfg Config) *meetings {
	isUsable := func(s string) bool {
		a, err := ma.NewMultiaddr(s)
		return err == nil && isQUIC(a) && ipV4.matches(a) && !OnlyLoopback([]string{s})
	}
	if cfg.Meeting == nil || !slices.ContainsFunc(cfg.Listen, isUsable) {
		return nil
	}
	m := &meetings{started: make(chan struct{}), check: make(chan struct{}, 1)}
	m.socket.onKnock = func(from netip.AddrPort) {
		if s := m.service.Load(); s != nil {
			s.HandleKnock(from)
		}
	}
	return m
}

// checkSoon prompts a check whether the node must listen for callers. m may be nil.
func (m *meetings) checkSoon() {
	if m != nil {
		sendIfFree(m.check, struct{}{})
	}
}

// OffersChanged tells the host that [meeting.Node.Offers] may have a new answer. It does not block.
func (h *Host) OffersChanged() { h.meetings.checkSoon() }

// runMeetings listens for callers whenever the node is stranded, until ctx is done.
func (h *Host) runMeetings(ctx context.Context) error {
	m, socket := h.meetings, h.meetings.socket.Load()
	dht, err := h.cfg.Meeting.OpenDHT(ctx, socket.DHTConn())
	if err != nil {
		return err
	}
	service := meeting.New(meeting.Config{Network: h.cfg.Network, DHT: dht, Knocker: socket, MayDial: isSafeToDial, Log: h.log})
	m.service.Store(service)
	close(m.started)
	for {
		h.search.wake.broadcast() // needsServer may have a new answer
		service.Listen(ctx, h.ID().String(), h.isStranded)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-m.check:
		case <-time.After(strandedCheckInterval):
		}
	}
}

// isStranded reports whether the node needs a server, and its search has found none.
func (h *Host) isStranded() bool { return h.search.hasEnded() && h.needsServer() }

// needsServer reports whether the node offers images that strangers can reach only by a meeting: it has neither an open
// address nor a server.
func (h *Host) needsServer() bool {
	if h.meetings == nil {
		return false
	}
	isReachable := h.cfg.Reach == ReachPublic || h.policy.reach.status() == ReachPublic || h.hasOpenAddr()
	return !isReachable && len(h.serverConns()) == 0 && h.cfg.Meeting.Offers()
}

func (h *Host) hasOpenAddr() bool {
	return slices.ContainsFunc(h.base.Addrs(), func(a ma.Multiaddr) bool { return peeraddr.IsOpen(a) && !h.isUnreachable(a) })
}

// mayBeMeeting reports whether c may exist only because a meeting has opened a NAT. That lasts for minutes, also across
// restarts, so the test is whether the end that accepted c has an open address.
func (h *Host) mayBeMeeting(c network.Conn) bool {
	remote := c.RemoteMultiaddr()
	if h.meetings == nil || !isQUIC(remote) || !ipV4.matches(remote) || !isPublicDirect(remote) {
		return false
	}
	acceptor := h.base.Addrs()
	if c.Stat().Direction == network.DirOutbound {
		acceptor = h.base.Peerstore().Addrs(c.RemotePeer())
	}
	return !slices.ContainsFunc(acceptor, func(a ma.Multiaddr) bool { return peeraddr.IsOpen(a) && !isRelayed(a) })
}

// Call connects to a peer behind NAT without a relay, through BitTorrent's DHT. It needs [Config.Meeting], and
// a peer that listens for callers. Call tries until ctx is done, and meanwhile calls report with the reason why it
// has not succeeded yet.
func (h *Host) Call(ctx context.Context, id peer.ID, report func(error)) error {
	if h.meetings == nil || id == h.ID() || h.bans.has(id) {
		return errors.ErrUnsupported
	}
	select {
	case <-h.meetings.started:
	case <-ctx.Done():
		return ctx.Err()
	}
	dial := func(ctx context.Context, at []netip.AddrPort) error { return h.dialQUIC(ctx, id, at) }
	return h.meetings.service.Load().Call(ctx, id.String(), dial, report)
}

func (h *Host) dialQUIC(ctx context.Context, id peer.ID, addrs []netip.AddrPort) error {
	ctx, cancel := context.WithTimeout(ctx, callDialTimeout)
	defer cancel()
	info := peer.AddrInfo{ID: id}
	for _, at := range addrs {
		if a, err := quicMultiaddr(net.UDPAddrFromAddrPort(at)); err == nil {
			info.Addrs = append(info.Addrs, a)
		}
	}
	// libp2p would also dial the addresses of the link and of earlier calls, and some of those first.
	h.base.Peerstore().UpdateAddrs(id, peerstore.TempAddrTTL, 0)
	return h.connectBy(ctx, info, ByBitTorrent)
}
