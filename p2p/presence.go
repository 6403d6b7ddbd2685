package p2p

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
)

// presence turns the host's events into calls "connected" and "disconnected",
// one at a time and strictly alternating for a peer. A peer that comes and goes
// faster than the callbacks run is told of once or not at all, so the queue is
// bounded by the number of peers.
type presence struct {
	mu           sync.Mutex
	current      map[peer.ID]role // connected and identified now
	notified     map[peer.ID]role // what the callbacks and the host know
	queue        []peer.ID
	queued       map[peer.ID]bool
	onConnect    []func(peer.ID)
	onDisconnect []func(peer.ID)
	wake         chan struct{}
	joined       *signal // a member of the network arrived
	lost         *signal // somebody left
}

// A role is what a peer is known as. One that dials just after its start may name its protocols
// only in a second message, and is a stranger until then.
type role uint8

const (
	roleAbsent role = iota
	roleNonMember
	roleMember
)

func newPresence() *presence {
	return &presence{
		current: map[peer.ID]role{}, notified: map[peer.ID]role{}, queued: map[peer.ID]bool{},
		wake: make(chan struct{}, 1), joined: newSignal(), lost: newSignal(),
	}
}

// OnConnect registers a function that is called for each peer that connected
// and told its protocols, including those already connected when Run starts.
// Functions are called one after the other and must return soon.
func (h *Host) OnConnect(f func(peer.ID)) {
	h.presence.mu.Lock()
	defer h.presence.mu.Unlock()
	h.presence.onConnect = append(h.presence.onConnect, f)
}

// OnDisconnect registers a function that is called when the last connection to
// a peer that OnConnect told of is closed.
func (h *Host) OnDisconnect(f func(peer.ID)) {
	h.presence.mu.Lock()
	defer h.presence.mu.Unlock()
	h.presence.onDisconnect = append(h.presence.onDisconnect, f)
}

// watchPeers records who is here until the host closes.
func (h *Host) watchPeers() error {
	events, err := h.base.EventBus().Subscribe([]any{
		new(event.EvtPeerIdentificationCompleted), new(event.EvtPeerConnectednessChanged),
	}, eventbus.BufSize(1024), eventbus.Name("dockchain/p2p"))
	if err != nil {
		return fmt.Errorf("subscribing to events: %w", err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for e := range events.Out() { // it never blocks here: the event bus would stall
			h.onEvent(e)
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
		switch {
		case h.base.Network().Connectedness(e.Peer) != network.Connected:
		case h.isMember(e.Peer):
			h.presence.mark(e.Peer, roleMember)
		default:
			h.presence.mark(e.Peer, roleNonMember)
		}
	case event.EvtPeerConnectednessChanged:
		if e.Connectedness == network.NotConnected {
			h.relays.forget(e.Peer)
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
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// next returns the next peer whose state the callbacks do not know, and the
// callbacks to tell: none where only its role has changed.
func (p *presence) next() (id peer.ID, here bool, tell []func(peer.ID), ok bool) {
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

// dispatchPresence runs the callbacks, and what the host itself does about peers.
func (h *Host) dispatchPresence(ctx context.Context) error {
	for {
		id, here, callbacks, ok := h.presence.next()
		if !ok {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-h.presence.wake:
			}
			continue
		}
		if here {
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

// onPeerJoined remembers the addresses of a peer, and wakes what waits for members.
func (h *Host) onPeerJoined(id peer.ID) {
	h.log.Debug("peer connected", "peer", id)
	if h.isMember(id) {
		h.presence.joined.broadcast()
		h.copies.enqueue(id)
	}
	if h.cfg.Seen == nil || !h.isMember(id) {
		return
	}
	if h.hasDialled(id) || h.knowsFew() {
		addrs := h.policy.filterRemote(h.base.Peerstore().Addrs(id))
		h.cfg.Seen(id, fullAddrs(id, addrs[:min(len(addrs), 16)]))
	}
}

// hasDialled reports whether a connected peer is known to be where it says.
func (h *Host) hasDialled(id peer.ID) bool {
	return slices.ContainsFunc(h.base.Network().ConnsToPeer(id), func(c network.Conn) bool {
		return c.Stat().Direction == network.DirOutbound
	})
}

// fewKnown is up to how many known peers those are remembered too who came by themselves. A node that
// moves finds the network again by them; beyond that, strangers who come must not push out the others.
const fewKnown = 64

func (h *Host) knowsFew() bool {
	if h.cfg.Known == nil {
		return true
	}
	known := map[peer.ID]bool{}
	for _, s := range h.cfg.Known() {
		if info, err := ParseAddr(s); err == nil {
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

// wait returns a channel that is closed at the next set.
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
