package site

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/semaphore"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// maxHops limits the length of a route. With 64 connections each, three hops reach 1,000 members.
	maxHops = 8
	// hopTimeout is added to a request's timeout for each forwarder, which can thus report a silent recipient.
	hopTimeout = 250 * time.Millisecond
	// maxMemberTimeout is the longest that a forwarder waits for the recipient.
	maxMemberTimeout = 5 * time.Second
	// These limit the open requests: to one connected member, to all of them, and on behalf of others. A node answers 16
	// requests of a peer and 256 in all, so most remain for pulls.
	MaxRequestsPerHop, maxRoutedRequests, maxForwards = 6, 192, 64
)

// A route leads to its last member. This node is connected to the first, and each member to the next.
type route []peer.ID

func (r route) recipient() peer.ID { return r[len(r)-1] }

// A routeOutcome says how a request along a route ended. It is the first byte of a forwarder's response.
type routeOutcome byte

const (
	outcomeAnswered routeOutcome = 'a' // the recipient's response follows
	outcomeRefused  routeOutcome = 'r' // the recipient responded with an error
	outcomeSilent   routeOutcome = 's' // the recipient did not respond
	outcomeNoRoute  routeOutcome = 'n' // the route is broken or busy; another may work
)

// A routedRequest is a request, and the rest of its route.
type routedRequest struct {
	Route   route         `json:"route"`
	Op      string        `json:"op"`
	Body    []byte        `json:"body"`
	Timeout time.Duration `json:"timeout"` // how long the recipient may take, in nanoseconds
}

func (q routedRequest) Validate() error {
	switch {
	case len(q.Route) == 0 || len(q.Route) >= maxHops || slices.Contains(q.Route, ""):
		return errPeerList
	case !slices.Contains(forwardedOps, q.Op):
		return errors.New("this request is not forwarded")
	case q.Timeout <= 0 || q.Timeout > maxMemberTimeout:
		return errors.New("invalid timeout")
	}
	return nil
}

func (q routedRequest) totalTimeout() time.Duration {
	return q.Timeout + time.Duration(len(q.Route)-1)*hopTimeout
}

func decodeForwardResponse(b []byte) ([]byte, routeOutcome) {
	if len(b) > 0 {
		switch o := routeOutcome(b[0]); o {
		case outcomeAnswered:
			return b[1:], o
		case outcomeRefused, outcomeSilent:
			return nil, o
		}
	}
	return nil, outcomeNoRoute
}

// routeSlots limits the requests that are open along routes.
type routeSlots struct {
	total, forwards *semaphore.Weighted

	mu    sync.Mutex
	byHop *lru.LRU[peer.ID, *semaphore.Weighted]
}

func newRouteSlots() *routeSlots {
	return &routeSlots{
		total:    semaphore.NewWeighted(maxRoutedRequests),
		forwards: semaphore.NewWeighted(maxForwards),
		byHop:    lru.New[peer.ID, *semaphore.Weighted](maxKnownPeers),
	}
}

// acquire waits until a request may be sent to the connected member p.
func (r *routeSlots) acquire(ctx context.Context, p peer.ID) (release func(), err error) {
	r.mu.Lock()
	hop, ok := r.byHop.Get(p)
	if !ok {
		hop = semaphore.NewWeighted(MaxRequestsPerHop)
		r.byHop.Set(p, hop)
	}
	r.mu.Unlock()
	if err := hop.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	if err := r.total.Acquire(ctx, 1); err != nil {
		hop.Release(1)
		return nil, err
	}
	return func() {
		r.total.Release(1)
		hop.Release(1)
	}, nil
}

// sendRouted sends q along its route, over existing connections. The timeout starts once a slot is free.
func (s *Site) sendRouted(ctx context.Context, q routedRequest) ([]byte, routeOutcome) {
	if len(q.Route) == 0 {
		return nil, outcomeNoRoute
	}
	next := q.Route[0]
	release, err := s.slots.acquire(ctx, next)
	if err != nil {
		return nil, outcomeNoRoute
	}
	defer release()
	asking, cancel := context.WithTimeout(ctx, q.totalTimeout())
	defer cancel()
	if q.Route = q.Route[1:]; len(q.Route) > 0 {
		b, err := s.askConnected(asking, next, peers.OpForward, peers.Encode(q))
		if err != nil {
			return nil, outcomeNoRoute
		}
		return decodeForwardResponse(b)
	}
	switch b, err := s.askConnected(asking, next, q.Op, q.Body); {
	case err == nil:
		return b, outcomeAnswered
	case ctx.Err() != nil || errors.Is(err, peers.ErrBusy) || !s.IsMember(next):
		return nil, outcomeNoRoute
	case peers.IsRefusal(err):
		return nil, outcomeRefused
	}
	return nil, outcomeSilent
}

// handleForward passes a member's request on to the next member of its route.
func (s *Site) handleForward(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[routedRequest](req)
	if err != nil {
		return nil, err
	}
	if !s.HasSecret() || !s.IsMember(from) {
		return nil, api.ErrNotFound
	}
	if !s.slots.forwards.TryAcquire(1) {
		return []byte{byte(outcomeNoRoute)}, nil
	}
	defer s.slots.forwards.Release(1)
	ctx, cancel := context.WithTimeout(ctx, q.totalTimeout()+hopTimeout) // the sender waits no longer
	defer cancel()
	b, o := s.sendRouted(ctx, q)
	return append([]byte{byte(o)}, b...), nil
}

var errAbsent = errors.New("it is not connected")

// askConnected sends a request to p. It fails unless p is a connected member.
func (s *Site) askConnected(ctx context.Context, p peer.ID, op string, req []byte) ([]byte, error) {
	if !s.IsMember(p) {
		return nil, errAbsent
	}
	return s.deps.Net.Request(ctx, p, op, req)
}
