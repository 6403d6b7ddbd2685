package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// A member that stops answering has either left the site, or is silent. The connection does not show which:
//
//	it announced its shutdown                  left
//	a newcomer took over its machine name      left, and no report lists it
//	it has been disconnected for silenceLimit  left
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
	was, known := m.known.Peek(p)
	return known && (was.leaving || !m.connected[p] && time.Since(was.left) > silenceLimit)
}

// isReplaced reports whether a member with the machine name of p first joined after p had disconnected.
func (m *memberSet) isReplaced(p peer.ID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	was, _ := m.known.Peek(p)
	name := m.nameOf(p)
	if m.connected[p] || name == "" {
		return false
	}
	for other, h := range m.known.All() {
		if other != p && !h.joined.Before(was.left) && m.nameOf(other) == name {
			return true
		}
	}
	return false
}

// announceLeave informs the connected members that this node is shutting down. Earlier releases ignore it.
func (s *Site) announceLeave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, p := range s.deps.Net.Connected() {
		wg.Go(func() { _, _ = s.QueryMember(ctx, p, peers.OpLeave, []byte("{}")) }) // silenceLimit covers a failure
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
		return nil, errdefs.ErrNotFound
	}
	was.leaving = true
	m.known.Set(from, was)
	return []byte("{}"), nil
}

// exchangeNames swaps machine names with p, whose handshake this node has answered, so that reports can name a silent
// member. It uses the cheapest report that all releases know. The first pause lets p finish the handshake.
func (s *Site) exchangeNames(ctx context.Context, p peer.ID) {
	for pause := 100 * time.Millisecond; pause < time.Minute && retry.Sleep(ctx, pause); pause *= 10 {
		asking, cancel := context.WithTimeout(ctx, viewTimeout)
		_, err := s.queryView(asking, p, viewRequest{Kind: viewPulls, Limit: 1, Name: s.localMember().Name})
		if cancel(); err == nil || !s.IsMember(p) {
			return
		}
	}
}
