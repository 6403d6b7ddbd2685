package p2p

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/peeraddr"
)

// Few nodes of an isolated group search (see census.stride). So a node that gains an outside peer refers its neighbours
// to it. The request is that peer's multiaddr as text, ending in /p2p/ID. The response is empty.
const (
	opReferral       = "outside-peer"
	referralInterval = 10 * time.Second // minimum time between two referrals that a node sends, or follows
)

// rejoinState tracks the loss and the return of outside peers.
type rejoinState struct {
	outages   atomic.Int64       // how often the node has lost its last outside peer, or its last peer
	rejoined  chan struct{}      // an isolated node has gained an outside peer
	referrals chan peer.AddrInfo // from neighbours

	mu   sync.Mutex
	last census
}

func newRejoinState() *rejoinState {
	return &rejoinState{rejoined: make(chan struct{}, 1), referrals: make(chan peer.AddrInfo, 1)}
}

// updateCensus reacts to a change of the connected peers.
func (h *Host) updateCensus() {
	r := h.rejoin
	r.mu.Lock()
	defer r.mu.Unlock()
	was, now := r.last, h.census()
	r.last = now
	switch {
	case was.hasOutside && !now.hasOutside, was.members > 0 && now.members == 0:
		r.outages.Add(1)
		h.presence.lost.broadcast()
	case !was.hasOutside && now.hasOutside: // the failures until now may all have been this node's own
		h.blackHoles.unblock()
		for _, id := range h.base.Peerstore().Peers() {
			h.clearBackoff(id)
		}
		if was.isIsolated() {
			sendIfFree(r.rejoined, struct{}{})
		}
	}
}

func (r *rejoinState) hasOutside() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last.hasOutside
}

func sendIfFree[T any](c chan<- T, v T) {
	select {
	case c <- v:
	default:
	}
}

// exchangeReferrals sends and follows referrals until ctx is done.
func (h *Host) exchangeReferrals(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-h.rejoin.rejoined:
			h.referNeighbours(ctx)
		case info := <-h.rejoin.referrals:
			h.followReferral(ctx, info)
		}
		retry.Sleep(ctx, referralInterval)
	}
}

func (h *Host) referNeighbours(ctx context.Context) {
	conns := h.base.Network().Conns()
	i := slices.IndexFunc(conns, func(c network.Conn) bool {
		return c.Stat().Direction == network.DirOutbound && h.isMember(c.RemotePeer()) && h.IsOutside(c.RemotePeer())
	})
	if i < 0 {
		return
	}
	addr := conns[i].RemoteMultiaddr().String() + "/p2p/" + conns[i].RemotePeer().String()
	var g errgroup.Group
	g.SetLimit(maxDials)
	for _, id := range h.base.Network().Peers() {
		if h.isMember(id) && !h.IsOutside(id) {
			g.Go(func() error {
				_, err := h.request(network.WithNoDial(ctx, opReferral), id, opReferral, []byte(addr))
				return err
			})
		}
	}
	if err := g.Wait(); err != nil {
		h.log.Debug("cannot refer a neighbour to an outside peer", "err", oneLine(err))
	}
}

func (h *Host) handleReferral(_ context.Context, from network.Conn, req []byte) ([]byte, error) {
	if h.rejoin.hasOutside() || h.IsOutside(from.RemotePeer()) {
		return nil, nil
	}
	info, err := peeraddr.Parse(string(req))
	if err != nil {
		return nil, ErrBadRequest
	}
	sendIfFree(h.rejoin.referrals, info)
	return nil, nil
}

// followReferral dials the peer that a neighbour has named. A node that seeks no strangers dials only a peer that it
// knows, at the addresses that it knows.
func (h *Host) followReferral(ctx context.Context, info peer.AddrInfo) {
	if h.rejoin.hasOutside() {
		return
	}
	addrs := h.candidates(outsidePeers)[info.ID].Addrs
	if h.seeksStrangers() {
		addrs = append(addrs, filterAddrs(info.Addrs, isPublic)...)
	}
	if len(addrs) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if err := h.connect(ctx, peer.AddrInfo{ID: info.ID, Addrs: addrs}); err != nil {
		h.log.Debug("cannot reach a neighbour's outside peer", "peer", info.ID, "err", err)
	}
}
