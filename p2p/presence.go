package p2p

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

// presence turns libp2p events into serial OnConnect and OnDisconnect callbacks, strictly alternating for each peer.
// Changes that happen faster than the callbacks run are coalesced, so the queue holds each peer at most once.
type presence struct {
	mu           sync.Mutex
	current      map[peer.ID]role // state of each peer that is connected and identified now
	notified     map[peer.ID]role // state of each peer as last reported to the callbacks
	queue        []peer.ID
	queued       map[peer.ID]bool
	onConnect    []func(peer.ID)
	onDisconnect []func(peer.ID)
	wake         chan struct{}
	joined       *signal // signalled when a peer of this network connects
	lost         *signal // signalled when a peer disconnects, or the last outside peer proves to be a neighbour
	moved        *signal // signalled when this node's addresses change
}

// A role is a peer's connection and membership state. A peer that just started may list its protocols only in a second
// identify message, and is a non-member until then.
type role uint8

const (
	roleAbsent role = iota
	roleNonMember
	roleMember
)

func newPresence() *presence {
	return &presence{
		current: map[peer.ID]role{}, notified: map[peer.ID]role{}, queued: map[peer.ID]bool{},
		wake: make(chan struct{}, 1), joined: newSignal(), lost: newSignal(), moved: newSignal(),
	}
}

// OnConnect registers a callback for each peer that has connected and completed identify, including peers connected
// before Run. Callbacks run serially and must return quickly.
func (h *Host) OnConnect(f func(peer.ID)) {
	h.presence.mu.Lock()
	defer h.presence.mu.Unlock()
	h.presence.onConnect = append(h.presence.onConnect, f)
}

// OnDisconnect registers a callback for when a peer reported by OnConnect loses its last connection.
func (h *Host) OnDisconnect(f func(peer.ID)) {
	h.presence.mu.Lock()
	defer h.presence.mu.Unlock()
	h.presence.onDisconnect = append(h.presence.onDisconnect, f)
}

// watchPeers tracks peers and this node's reachability until the host is closed.
func (h *Host) watchPeers() error {
	events, err := h.base.EventBus().Subscribe([]any{
		new(event.EvtPeerIdentificationCompleted), new(event.EvtPeerConnectednessChanged),
		new(event.EvtLocalReachabilityChanged), new(event.EvtLocalAddressesUpdated),
	}, eventbus.BufSize(1024), eventbus.Name("dockchain/p2p"))
	if err != nil {
		return fmt.Errorf("subscribing to events: %w", err)
	}
	h.onClose(h.stopRelayService)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for e := range events.Out() { // must not block, or the event bus stalls
			h.onEvent(e)
			h.updateRelayService()
		}
	}()
	h.onClose(func() error {
		err := events.Close()
		<-done
		return err
	})
	return nil
}

func (h *Host) onEvent(e any) {
	switch e := e.(type) {
	case event.EvtPeerIdentificationCompleted:
		h.storePeerRecord(e.SignedPeerRecord)
		if h.onlyRelayed(e.Peer) {
			go h.dialIfSameNAT(e.Peer)
		} else if isPublicDirect(e.Conn.RemoteMultiaddr()) && !e.Conn.IsClosed() {
			h.publicIPs.observe(e.Peer, e.ObservedAddr)
			if e.Conn.Stat().Direction == network.DirInbound && h.isUnaided(e.Conn) {
				h.policy.reach.addCaller(e.Peer, e.Conn.RemoteMultiaddr(), e.ObservedAddr)
			}
		}
		switch {
		case h.base.Network().Connectedness(e.Peer) != network.Connected:
		case h.isMember(e.Peer):
			h.presence.mark(e.Peer, roleMember)
		default:
			h.presence.mark(e.Peer, roleNonMember)
		}
	case event.EvtLocalReachabilityChanged:
		if h.cfg.Reach != ReachPublic { // libp2p repeats the setting, which proves nothing
			h.policy.reach.setVerdict(e.Reachability)
		}
	case event.EvtLocalAddressesUpdated:
		h.presence.moved.broadcast()
	case event.EvtPeerConnectednessChanged:
		if e.Connectedness != network.Connected {
			h.policy.reach.forget(e.Peer)
			h.relays.slots.release(e.Peer)
		}
		if e.Connectedness == network.NotConnected {
			h.relays.forget(e.Peer)
			h.publicIPs.forget(e.Peer)
			h.presence.mark(e.Peer, roleAbsent)
		}
	}
}

func (p *presence) mark(id peer.ID, as role) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if as != roleAbsent {
		p.current[id] = as
	} else {
		delete(p.current, id)
	}
	if p.current[id] == p.notified[id] || p.queued[id] {
		return
	}
	p.queued[id] = true
	p.queue = append(p.queue, id)
	sendIfFree(p.wake, struct{}{})
}

// next dequeues a peer whose state has changed. It returns whether the peer is connected, and the connect or
// disconnect callbacks to run. There are no callbacks if only the peer's network membership changed. ok is false if no
// change is queued.
func (p *presence) next() (id peer.ID, connected bool, callbacks []func(peer.ID), ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.queue) > 0 {
		id, p.queue = p.queue[0], p.queue[1:]
		delete(p.queued, id)
		is, was := p.current[id], p.notified[id]
		switch {
		case is == was:
		case is == roleAbsent:
			delete(p.notified, id)
			return id, false, slices.Clip(p.onDisconnect), true
		case was == roleAbsent:
			p.notified[id] = is
			return id, true, slices.Clip(p.onConnect), true
		default:
			p.notified[id] = is
			return id, true, nil, true
		}
	}
	return "", false, nil, false
}

// dispatchPresence runs the host's own handlers and the registered callbacks for peers that connect or disconnect.
func (h *Host) dispatchPresence(ctx context.Context) error {
	for {
		id, connected, callbacks, ok := h.presence.next()
		if !ok {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-h.presence.wake:
			}
			continue
		}
		h.updateCensus()
		if connected {
			h.recordJoin(id)
			h.onPeerJoined(id)
		} else {
			h.recordLeave(id)
			h.log.Debug("peer disconnected", "peer", id)
			h.presence.lost.broadcast()
		}
		for _, f := range callbacks {
			f(id)
		}
	}
}

// onPeerJoined handles a newly connected peer, if it belongs to this network. It wakes the goroutines that wait for
// peers.
func (h *Host) onPeerJoined(id peer.ID) {
	h.log.Debug("peer connected", "peer", id)
	if h.isOnlyServer(id) { // if it has restarted, nobody has this node's DHT records
		h.announcements.repeatBy(time.Now().Add(tableEntryDelay))
	}
	if h.isMember(id) {
		h.presence.joined.broadcast()
		h.copies.enqueue(id)
	}
	h.remember(id)
}

// remember passes a member's addresses to Config.Seen if this node dialled it or knows few others.
func (h *Host) remember(id peer.ID) {
	if h.cfg.Seen == nil || !h.isMember(id) {
		return
	}
	if h.hasDialled(id) || h.knowsFew() {
		addrs := h.policy.filterRemote(h.base.Peerstore().Addrs(id))
		h.cfg.Seen(id, fullAddrs(id, addrs[:min(len(addrs), 16)]))
	}
}

// hasDialled reports whether there is an outbound connection to the peer, which proves that it is reachable.
func (h *Host) hasDialled(id peer.ID) bool {
	return slices.ContainsFunc(h.base.Network().ConnsToPeer(id), func(c network.Conn) bool {
		return c.Stat().Direction == network.DirOutbound
	})
}

// fewKnown is the number of known peers below which inbound peers are remembered too. They help a node rejoin after it
// moves, but must not displace peers that were dialled successfully.
const fewKnown = 64

func (h *Host) knowsFew() bool {
	if h.cfg.Known == nil {
		return true
	}
	known := map[peer.ID]bool{}
	for _, s := range h.cfg.Known() {
		if info, err := peeraddr.Parse(s); err == nil {
			known[info.ID] = true
		}
	}
	return len(known) < fewKnown
}

// signal tells any number of waiters that something happened.
type signal struct {
	mu sync.Mutex
	ch chan struct{}
}

func newSignal() *signal { return &signal{ch: make(chan struct{})} }

// wait returns a channel that the next broadcast closes.
func (s *signal) wait() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ch
}

func (s *signal) broadcast() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.ch)
	s.ch = make(chan struct{})
}
