package site

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// memberSet tracks the peers that proved that they belong to this node's site. Only these peers are trusted to resolve
// tags. They exchange blobs with this node even from outside the local network.
type memberSet struct {
	site      string // name of the group of nodes that share this node's secret; "" if it has no secret
	since     time.Time
	key       siteKey
	pending   chan peer.ID // peers yet to be asked to prove that they know the site's secret
	newcomers chan peer.ID // members with which to exchange machine names
	// emptied is signalled when the last peer that knows the site's shared secret disconnects.
	emptied   chan struct{}
	zones     *zoneTable
	directory *memberDirectory
	hasServer atomic.Bool // see [Site.HasServingMember]

	mu        sync.Mutex
	connected map[peer.ID]bool // connected peers that proved that they know the site's secret
	// known holds the peers that have proved, since this node started, that they know the site's shared secret. They
	// are redialled while disconnected, and must prove it again when they reconnect.
	known *lru.LRU[peer.ID, memberHistory]
	// mismatched holds connected peers that are configured with this node's site (group) name but a different secret.
	mismatched map[peer.ID]bool
}

// memberHistory records when a peer of this node's site disconnected, and its last known addresses.
type memberHistory struct {
	peerRecord []byte
	leaving    bool      // it has announced its shutdown
	left       time.Time // when the peer disconnected; zero while it is connected
}

// maxKnownPeers limits the entries in each table that tracks peers of this node's site.
const maxKnownPeers = 4096

// newMemberSet returns an empty set of authenticated peers. It derives the key that authenticates them from the shared
// secret in cfg and the name of the peer-to-peer network.
func newMemberSet(cfg Config, network string) (_ *memberSet, err error) {
	m := &memberSet{
		site:       cfg.Name,
		since:      time.Now(),
		pending:    make(chan peer.ID, 1024),
		newcomers:  make(chan peer.ID, 1024),
		emptied:    make(chan struct{}, 1),
		zones:      newZoneTable(),
		connected:  map[peer.ID]bool{},
		known:      lru.New[peer.ID, memberHistory](maxKnownPeers),
		mismatched: map[peer.ID]bool{},
		directory:  newMemberDirectory(),
	}
	if m.site == "" {
		m.key, err = dummySiteKey()
		return m, err
	}
	secret := []byte(cfg.NetworkSecret)
	if cfg.SecretFile != "" || len(secret) == 0 {
		secret, err = ReadSecret(cfg.SecretFile)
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
	m.zones.add(p)
	m.known.Set(p, memberHistory{})
	m.directory.noteContact(p, time.Now(), false)
}

// remove marks p as disconnected, and saves the peer record that the callback returns for redialling.
func (m *memberSet) remove(p peer.ID, peerRecord func(peer.ID) []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.mismatched, p)
	if !m.connected[p] {
		return
	}
	delete(m.connected, p)
	m.zones.remove(p)
	was, _ := m.known.Peek(p)
	was.peerRecord, was.left = peerRecord(p), time.Now()
	m.known.Set(p, was)
	m.directory.noteContact(p, was.left, was.leaving)
	if len(m.connected) == 0 {
		select {
		case m.emptied <- struct{}{}:
		default: // already signalled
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

// list returns the connected members.
func (m *memberSet) list() []peer.ID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Keys(m.connected))
}

// lostSince returns the address records of the peers in the set that disconnected after t. It forgets peers that left
// earlier.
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

// recordMismatch records that p has a different site secret, and reports whether p is the first such peer.
func (m *memberSet) recordMismatch(p peer.ID) (first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	first = len(m.mismatched) == 0
	if len(m.mismatched) < maxKnownPeers {
		m.mismatched[p] = true
	}
	return first
}

// IsMember reports whether p is connected and has proved that it belongs to this node's site.
func (s *Site) IsMember(p peer.ID) bool {
	s.members.mu.Lock()
	defer s.members.mu.Unlock()
	return s.members.connected[p]
}

// Members returns the connected peers that have proved that they know this site's shared secret, except those that
// sent corrupt data.
func (s *Site) Members() []peer.ID { return s.membersIn(AllNeighbours) }

func (s *Site) membersIn(scope Scope) (out []peer.ID) {
	for _, p := range s.neighbours(scope) {
		if s.IsMember(p) {
			out = append(out, p)
		}
	}
	return out
}

// HandleProof verifies a peer's proof that it knows this site's shared secret and, if it is valid, responds with this
// node's proof. A peer without a valid proof learns nothing.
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
		select {
		case m.newcomers <- from:
		default: // runDirectory learns its name
		}
		s.deps.SiteNetwork.Favour(from)
		a.Proof = m.key.proof(s.deps.Net.ID(), from)
	case m.site != "" && q.Site == m.site && m.recordMismatch(from):
		s.log.Warn("another node claims to be in this site, but has another secret", "peer", from, "site", m.site)
	}
	return peers.Encode(a), nil
}
