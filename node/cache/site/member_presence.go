package site

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A member that stops answering has either left the site, or is silent. The connection does not show which:
//
//	it announced its shutdown                  left
//	a newcomer took over its machine name      left, and no report lists it
//	no member had contact for silenceLimit     left
//	otherwise                                  silent
const (
	// silenceLimit equals the time after which Kubernetes evicts the pods of an unreachable machine.
	silenceLimit = 5 * time.Minute
	// leaveTimeout limits how long a silent member delays this node's shutdown.
	leaveTimeout = 300 * time.Millisecond
)

// HasLeft reports whether the member p has left the site, so that nobody should wait for it.
func (s *Site) HasLeft(p peer.ID) bool {
	m := s.members
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.connected[p] {
		was, _ := m.known.Peek(p)
		return was.leaving
	}
	last := m.directory.get(p)
	return last.Leaving || (!last.Contact.IsZero() && time.Since(last.Contact) > silenceLimit)
}

// announceLeave informs the connected members that this node is shutting down.
func (s *Site) announceLeave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, p := range s.deps.Net.Connected() {
		wg.Go(func() { _, _ = s.askConnected(ctx, p, peers.OpLeave, []byte("{}")) }) // silenceLimit covers a failure
	}
	wg.Wait()
}

// handleLeave records that a member is shutting down. Its next handshake undoes that.
func (s *Site) handleLeave(_ context.Context, from peer.ID, _ []byte) ([]byte, error) {
	m := s.members
	m.mu.Lock()
	defer m.mu.Unlock()
	was, known := m.known.Peek(from)
	if !known {
		return nil, api.ErrNotFound
	}
	was.leaving = true
	m.known.Set(from, was)
	m.directory.noteContact(from, time.Now(), true)
	return []byte("{}"), nil
}

// greet exchanges names with p, whose handshake this node has answered. The first pause lets p finish the handshake.
func (s *Site) greet(ctx context.Context, p peer.ID) {
	for pause := 100 * time.Millisecond; pause < time.Minute && retry.Sleep(ctx, pause); pause *= 10 {
		if s.exchangeNames(ctx, p) == nil || !s.IsMember(p) {
			return
		}
	}
}

// exchangeNames swaps machine names with the connected member p, so that reports can name it once it is silent. Both
// also say whether they serve outsiders. It uses the cheapest report that all releases know.
func (s *Site) exchangeNames(ctx context.Context, p peer.ID) error {
	ctx, cancel := context.WithTimeout(ctx, viewTimeout)
	defer cancel()
	q := viewRequest{Kind: viewPulls, Limit: 1, Name: s.LocalMember().Name, Serves: s.deps.ServesOthers}
	b, err := s.askConnected(ctx, p, peers.OpView, peers.Encode(q))
	if err != nil {
		return err
	}
	a, err := decodeViewResponse(b, q)
	s.members.directory.setName(p, a.Name)
	s.members.noteServer(a.Serves)
	return err
}

func (m *memberSet) noteServer(serves bool) {
	if serves {
		m.hasServer.Store(true)
	}
}

// HasServingMember reports whether a member has said, since this node started, that it serves outsiders. That member
// need not be connected now, because it may return in the middle of an outage.
func (s *Site) HasServingMember() bool { return s.members.hasServer.Load() }
