package p2p

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/host/autorelay"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	ma "github.com/multiformats/go-multiaddr"
	"golang.org/x/time/rate"
)

// Limits of the relay service, and settings for using other nodes as relays.
const (
	circuitBytes    = 32 << 20 // bytes in each direction before a relayed connection is reset
	circuitTime     = 10 * time.Minute
	circuitsPerPeer = 64  // most relayed connections per peer at once; a whole office may pull the same image
	maxReservations = 128 // most peers that may hold a slot at this relay
	// reservationTTL is how long a peer's slot at this relay is valid. It exceeds typical clock skew, because a peer
	// whose clock is ahead would consider its reservation expired. A slot is freed as soon as the peer disconnects.
	reservationTTL     = 3 * time.Hour
	maxConnectsPerPeer = 32 // relayed connections that a peer may open per connectWindow
	maxConnects        = 1024
	connectWindow      = 10 * time.Minute

	wantRelays          = 2
	relayCandidates     = 16
	relayRetry          = time.Minute
	relaySearchInterval = 5 * time.Second // time between searches for peers that can relay

	// punchTimeout limits each hole punching attempt and the direct dial before it.
	punchTimeout = 5 * time.Second
)

// relayManager handles NAT traversal: it relays for unreachable peers, finds relays for this node and tracks hole
// punching.
type relayManager struct {
	host     atomic.Pointer[Host]        // nil until the host is constructed
	service  atomic.Pointer[relay.Relay] // nil while this node does not relay
	observer *addrObserver
	ports    *portMapper
	slots    *relaySlots

	inviteLookups *rate.Limiter

	mu            sync.Mutex
	connects      map[peer.ID]int // relayed connections that each peer opened in this rate limit period
	totalConnects int
	windowStart   time.Time
	punched       map[peer.ID]bool // peers connected by hole punching
}

func newRelayManager() *relayManager {
	return &relayManager{
		observer:      &addrObserver{},
		ports:         &portMapper{changed: newSignal()},
		slots:         newRelaySlots(),
		inviteLookups: rate.NewLimiter(rate.Every(inviteLookupInterval), inviteLookupBurst),
		connects:      map[peer.ID]int{},
		punched:       map[peer.ID]bool{},
	}
}

func (r *relayManager) options(cfg Config) []libp2p.Option {
	opts := []libp2p.Option{
		libp2p.EnableAutoNATv2(), // checks reachability per address
		libp2p.EnableRelay(),
		libp2p.EnableHolePunching(holepunch.WithTracer(r), holepunch.WithAddrFilter(r.observer), holepunch.DirectDialTimeout(punchTimeout)),
		libp2p.EnableAutoRelayWithPeerSource(r.source,
			autorelay.WithNumRelays(wantRelays), autorelay.WithMaxCandidates(relayCandidates), autorelay.WithMinCandidates(1),
			autorelay.WithBootDelay(0), autorelay.WithBackoff(relayRetry), autorelay.WithMinInterval(relaySearchInterval)),
	}
	if cfg.Reach != ReachPrivate { // libp2p would not start the service, and never close its dialer
		opts = append(opts, libp2p.EnableNATService()) // tells others whether they can be reached
	}
	if cfg.PortMapping {
		opts = append(opts, libp2p.NATManager(r.ports.open))
	}
	switch cfg.Reach {
	case ReachPublic:
		opts = append(opts, libp2p.ForceReachabilityPublic())
	case ReachPrivate:
		opts = append(opts, libp2p.ForceReachabilityPrivate())
	}
	return opts
}

// relayResources returns the limits of the relay service.
func relayResources(cfg Config) relay.Resources {
	res := relay.DefaultResources()
	res.Limit = &relay.RelayLimit{Duration: circuitTime, Data: circuitBytes}
	if cfg.Members != nil && cfg.RelayBytes > defaultRelayBytes {
		// One circuit carries any image. With a nil limit, libp2p would take it for a direct connection.
		res.Limit = &relay.RelayLimit{Duration: 365 * 24 * time.Hour, Data: 1 << 62}
	}
	res.MaxCircuits, res.BufferSize = circuitsPerPeer, 16<<10
	// relaySlots counts the slots, because libp2p cannot exempt invited peers.
	res.MaxReservations, res.MaxReservationsPerIP, res.MaxReservationsPerASN = math.MaxInt, math.MaxInt, math.MaxInt
	res.ReservationTTL = reservationTTL
	return res
}

// source returns a channel with up to n random peers that offer relaying. libp2p's autorelay chooses this node's
// relays from them.
func (r *relayManager) source(ctx context.Context, n int) <-chan peer.AddrInfo {
	out := make(chan peer.AddrInfo)
	go func() {
		defer close(out)
		h := r.host.Load()
		if h == nil {
			return
		}
		found := h.relayCandidates()
		rand.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
		for _, info := range found[:min(n, len(found))] {
			select {
			case out <- info:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out
}

// relayCandidates returns the members that offer relaying and are connected at a public address. It leaves out
// a server behind 1:1 NAT until that announces its IPv4 address, because a slot would lack the address for good.
func (h *Host) relayCandidates() []peer.AddrInfo {
	var out []peer.AddrInfo
	for _, id := range h.base.Network().Peers() {
		if !h.offersRelay(id) || !h.isMember(id) || h.bans.has(id) {
			continue
		}
		addrs := filterAddrs(h.base.Peerstore().Addrs(id), isPublicDirect)
		for _, c := range h.base.Network().ConnsToPeer(id) {
			remote := c.RemoteMultiaddr()
			isUsable := func(a ma.Multiaddr) bool { return a[0].Code() != ma.P_IP6 || remote[0].Code() == ma.P_IP6 }
			if isPublicDirect(remote) && slices.ContainsFunc(addrs, isUsable) {
				out = append(out, peer.AddrInfo{ID: id, Addrs: addrs})
				break
			}
		}
	}
	return out
}

func (h *Host) offersRelay(id peer.ID) bool {
	spoken, err := h.base.Peerstore().SupportsProtocols(id, proto.ProtoIDv2Hop)
	return err == nil && len(spoken) > 0
}

// AllowReserve implements relay.ACLFilter. Only network members may reserve relay slots.
func (r *relayManager) AllowReserve(p peer.ID, from ma.Multiaddr) bool {
	h := r.host.Load()
	if h == nil || !h.mayReserve(p) {
		return false
	}
	ip, _ := remoteIP(from)
	return r.slots.reserve(p, ip)
}

// mayReserve reports whether p may reserve a relay slot. Banned peers and non-members may not. A peer with unknown
// protocols may, because its request can arrive before identify completes.
func (h *Host) mayReserve(p peer.ID) bool {
	told, err := h.base.Peerstore().GetProtocols(p)
	return !h.bans.has(p) && (err != nil || len(told) == 0 || h.isMember(p))
}

// AllowConnect implements relay.ACLFilter. It rate-limits new circuits, per peer and in total.
func (r *relayManager) AllowConnect(src peer.ID, _ ma.Multiaddr, _ peer.ID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := time.Now(); now.Sub(r.windowStart) > connectWindow {
		r.windowStart, r.totalConnects = now, 0
		clear(r.connects)
	}
	if r.totalConnects >= maxConnects || r.connects[src] >= maxConnectsPerPeer {
		return false
	}
	r.totalConnects++
	r.connects[src]++
	return true
}

// Trace implements holepunch.EventTracer. It records the peers with which NAT hole punching succeeded.
func (r *relayManager) Trace(e *holepunch.Event) {
	if end, ok := e.Evt.(*holepunch.EndHolePunchEvt); ok && end.Success {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.punched[e.Remote] = true
	}
}

func (r *relayManager) isPunched(id peer.ID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.punched[id]
}

// forget drops the hole punching state of a disconnected peer.
func (r *relayManager) forget(id peer.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.punched, id)
}

// requestRelays makes a node without a public address reserve relay slots immediately. libp2p would wait minutes for
// AutoNAT, whose result still applies when it arrives.
func (h *Host) requestRelays() error {
	if h.cfg.Reach != ReachAuto || OnlyLoopback(h.cfg.Listen) || h.policy.hasPublic(ipV4|ipV6) {
		return nil
	}
	e, err := h.base.EventBus().Emitter(new(event.EvtLocalReachabilityChanged))
	if err != nil {
		return err
	}
	return errors.Join(e.Emit(event.EvtLocalReachabilityChanged{Reachability: network.ReachabilityUnknown}), e.Close())
}

// allowRelay returns a context that allows dials and streams over relayed connections. why is a free-form reason that
// is passed to libp2p.
func allowRelay(ctx context.Context, why string) context.Context {
	return network.WithAllowLimitedConn(ctx, why)
}
