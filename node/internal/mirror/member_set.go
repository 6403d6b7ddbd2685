package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// memberSet are the peers that proved that they know the site's secret. Only they are believed
// what tags mean, and they are neighbours wherever they are.
type memberSet struct {
	site    string // its name; "": this node has no secret
	since   time.Time
	key     siteKey
	pending chan peer.ID // who is yet to be shown that this node is one
	// emptied has one when the last member left.
	emptied chan struct{}

	mu        sync.Mutex
	connected map[peer.ID]bool // connected now
	// known are those who proved it since this node began. They are asked again when they
	// come back, and sought while they are away.
	known *cache.LRU[peer.ID, memberHistory]
	// mismatched are connected, and say the name of the site with another secret.
	mismatched map[peer.ID]bool
	names      *cache.LRU[peer.ID, string] // host names
}

// memberHistory is when a member left, and how it was reached until then.
type memberHistory struct {
	peerRecord []byte
	left       time.Time // zero: it is here
}

// maxKnownPeers bounds the peers remembered of each kind.
const maxKnownPeers = 4096

// newMemberSet returns an empty set with the key derived from the site's secret.
func newMemberSet(cfg Config, network string) (_ *memberSet, err error) {
	m := &memberSet{
		site:       cfg.Name,
		since:      time.Now(),
		pending:    make(chan peer.ID, 1024),
		emptied:    make(chan struct{}, 1),
		connected:  map[peer.ID]bool{},
		known:      cache.New[peer.ID, memberHistory](maxKnownPeers),
		mismatched: map[peer.ID]bool{},
		names:      cache.New[peer.ID, string](maxKnownPeers),
	}
	if m.site == "" {
		m.key, err = dummySiteKey()
		return m, err
	}
	secret := []byte(cfg.NetworkSecret)
	if cfg.SecretFile != "" || len(secret) == 0 {
		secret, err = readSecret(cfg.SecretFile)
	}
	if err == nil {
		m.key, err = newSiteKey(secret, m.site, network)
	}
	return m, err
}

func (m *memberSet) add(p peer.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.mismatched, p)
	m.connected[p] = true
	m.known.Set(p, memberHistory{})
}

// remove ends the membership of a peer, whose card tells how it was reached.
func (m *memberSet) remove(p peer.ID, card func(peer.ID) []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.mismatched, p)
	if !m.connected[p] {
		return
	}
	delete(m.connected, p)
	m.known.Set(p, memberHistory{card(p), time.Now()})
	if len(m.connected) == 0 {
		select {
		case m.emptied <- struct{}{}:
		default: // it is known
		}
	}
}

func (m *memberSet) isKnown(p peer.ID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.known.Peek(p)
	return ok
}

func (m *memberSet) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.connected)
}

// lostSince gives members that left after a time, with their cards, and forgets the others.
func (m *memberSet) lostSince(t time.Time) map[peer.ID][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := map[peer.ID][]byte{}
	for p, was := range m.known.All() {
		switch {
		case m.connected[p]:
		case was.left.Before(t):
			m.known.Delete(p)
		default:
			out[p] = was.peerRecord
		}
	}
	return out
}

// recordMismatch notes a peer whose secret is another, and tells whether it is the first.
func (m *memberSet) recordMismatch(p peer.ID) (first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	first = len(m.mismatched) == 0
	if len(m.mismatched) < maxKnownPeers {
		m.mismatched[p] = true
	}
	return first
}

// IsMember reports whether a connected peer is one.
func (s *Site) IsMember(p peer.ID) bool {
	s.members.mu.Lock()
	defer s.members.mu.Unlock()
	return s.members.connected[p]
}

// Members are those who are connected and can be asked now.
func (s *Site) Members() (out []peer.ID) {
	for _, p := range s.neighbours() {
		if s.IsMember(p) {
			out = append(out, p)
		}
	}
	return out
}

// HandleProof checks the proof of a peer, and gives it that of this node if it is good. Who
// has none learns nothing.
func (s *Site) HandleProof(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeProofRequest(req)
	if err != nil {
		return nil, err
	}
	a := proofResponse{Proof: []byte{}}
	m := s.members
	switch {
	case m.key.verify(q.Proof, from, s.deps.Net.ID()):
		m.add(from)
		s.deps.SiteNetwork.Favour(from)
		a.Proof = m.key.proof(s.deps.Net.ID(), from)
	case m.site != "" && q.Site == m.site && m.recordMismatch(from):
		s.log.Warn("another node claims to be in this site, but has another secret", "peer", from, "site", m.site)
	}
	return peers.Encode(a), nil
}
