package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/peers"
)

// members are the peers that proved that they know the site's secret. Only they are believed
// what tags mean, and they are neighbours wherever they are.
type members struct {
	site  string // its name; "": this node has no secret
	since time.Time
	key   siteKey
	came  chan peer.ID // who is yet to be shown that this node is one
	// alone has one when the last member left.
	alone chan struct{}

	mu  sync.Mutex
	all map[peer.ID]bool // connected now
	// met are those who proved it since this node began. They are asked again when they
	// come back, and sought while they are away.
	met map[peer.ID]past
	// strange are connected, and say the name of the site with another secret.
	strange map[peer.ID]bool
	names   map[peer.ID]string // of their machines
}

// past is when a member left, and how it was reached until then.
type past struct {
	card []byte
	left time.Time // zero: it is here
}

// maxMet bounds the peers remembered of each kind.
const maxMet = 4096

// openMembers reads the secret.
func openMembers(cfg Config, network string) (_ *members, err error) {
	m := &members{site: cfg.Name, since: time.Now(), came: make(chan peer.ID, 1024), alone: make(chan struct{}, 1), all: map[peer.ID]bool{}, met: map[peer.ID]past{}, strange: map[peer.ID]bool{}}
	if m.site == "" {
		m.key, err = nobodysKey()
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

func (m *members) enter(p peer.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.strange, p)
	m.all[p] = true
	if len(m.met) >= maxMet {
		clear(m.met)
	}
	m.met[p] = past{}
}

// leave ends the membership of a peer, whose card tells how it was reached.
func (m *members) leave(p peer.ID, card func(peer.ID) []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.strange, p)
	if !m.all[p] {
		return
	}
	delete(m.all, p)
	m.met[p] = past{card(p), time.Now()}
	if len(m.all) == 0 {
		select {
		case m.alone <- struct{}{}:
		default: // it is known
		}
	}
}

func (m *members) hasMet(p peer.ID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.met[p]
	return ok
}

func (m *members) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.all)
}

// lostSince gives members that left after a time, with their cards, and forgets the others.
func (m *members) lostSince(t time.Time) map[peer.ID][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := map[peer.ID][]byte{}
	for p, was := range m.met {
		switch {
		case m.all[p]:
		case was.left.Before(t):
			delete(m.met, p)
		default:
			out[p] = was.card
		}
	}
	return out
}

// differs notes a peer whose secret is another, and tells whether it is the first.
func (m *members) differs(p peer.ID) (first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	first = len(m.strange) == 0
	if len(m.strange) < maxMet {
		m.strange[p] = true
	}
	return first
}

// IsMember reports whether a connected peer is one.
func (s *Site) IsMember(p peer.ID) bool {
	s.members.mu.Lock()
	defer s.members.mu.Unlock()
	return s.members.all[p]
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

// AnswerProof checks the proof of a peer, and gives it that of this node if it is good. Who
// has none learns nothing.
func (s *Site) AnswerProof(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := decodeProofRequest(req)
	if err != nil {
		return nil, err
	}
	a := proofAnswer{Proof: []byte{}}
	m := s.members
	switch {
	case m.key.isProof(q.Proof, from, s.Net.ID()):
		m.enter(from)
		s.Around.Favour(from)
		a.Proof = m.key.proof(s.Net.ID(), from)
	case m.site != "" && q.Site == m.site && m.differs(from):
		s.log.Warn("another node claims to be in this site, but has another secret", "peer", from, "site", m.site)
	}
	return peers.Encode(a), nil
}
