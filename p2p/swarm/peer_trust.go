package swarm

import (
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
)

// A new peer is on probation: it is asked for a single piece across all torrents, and for more only once that piece is
// verified (see peerAccount). A dockchain peer that sends corrupt data is banned from all torrents. A new peer can
// therefore waste only one piece.

const (
	// banTTL is how long a dockchain peer stays banned after sending corrupt data.
	banTTL = time.Hour
	// probationTimeout is how long an idle peer on probation waits for other peers to finish its piece before it is
	// asked for another.
	probationTimeout = time.Second
	// maxTrusted bounds the number of proven peers, of bans and of accounts.
	maxTrusted = 10_000
)

// A requester is a connection that requests pieces from a peer.
type requester interface {
	peerKey() string
	// pieceLength returns the torrent's piece length, or 0 if it is not being fetched.
	pieceLength() int64
	// isClosed reports whether the connection is closed, so that removeConn has been or will be called.
	isClosed() bool
	// resume retries the held-back requests.
	resume()
	// isStalled reports whether the connection has been idle since the given time while the piece depends on other
	// peers.
	isStalled(piece uint32, since time.Time) bool
}

// banned reports whether a peer is banned globally or from this torrent.
func (s *Swarm) banned(ih Infohash, peer string) bool {
	f := s.fetchOf(ih)
	return s.trusted.isBanned(peer, time.Now()) || f != nil && f.blame.isBanned(peer)
}

// trust ends a peer's probation after valid data and lets its LAN streams switch to plain TCP.
func (s *Swarm) trust(peer string) {
	if s.trusted.markProven(peer) {
		for _, w := range s.wiresTo(peer) {
			w.Trust()
		}
	}
}

// wiresTo returns the streams to a dockchain peer, for all torrents.
func (s *Swarm) wiresTo(peer string) []*wireConn {
	return s.wires.filter(func(a peerAddr) bool { return a.peer == peer })
}

// ban disconnects a dockchain peer and bans it from all torrents for banTTL.
func (s *Swarm) ban(peer string) {
	s.trusted.ban(peer, time.Now())
	for _, w := range s.wiresTo(peer) {
		go func() { _ = w.Close() }() // the caller may hold locks
	}
}

// peerTrust tracks the probation, request credit and bans of peers across all torrents.
type peerTrust struct {
	hasher *batchHasher

	mu         sync.Mutex
	proven     *cache.LRU[string, struct{}]  // peers that sent valid data
	accounts   map[string]*peerAccount       // by peer
	banned     *cache.LRU[string, time.Time] // expiry; read with Peek, so that the oldest ban is evicted first
	probations map[string]*probation
}

// A probation is the one piece that a new peer is asked for.
type probation struct {
	conn    requester // the connection that requested the piece; nil if none has
	piece   uint32
	begun   bool        // the peer has started sending the piece
	waiting []requester // connections with held-back requests
}

func newPeerTrust(h *batchHasher) *peerTrust {
	return &peerTrust{
		hasher:     h,
		proven:     cache.New[string, struct{}](maxTrusted),
		accounts:   map[string]*peerAccount{},
		banned:     cache.New[string, time.Time](maxTrusted),
		probations: map[string]*probation{},
	}
}

// allow reports whether probation allows a to request the piece now. If not, a is resumed when that may have changed.
func (s *peerTrust) allow(a requester, piece uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	peer := a.peerKey()
	if _, ok := s.proven.Get(peer); ok {
		return true
	}
	if _, banned := s.banned.Peek(peer); banned || a.isClosed() {
		return false
	}
	t := s.probations[peer]
	if t == nil {
		t = &probation{}
		s.probations[peer] = t
	}
	if t.conn == nil {
		t.conn, t.piece, t.begun = a, piece, false
	}
	if t.conn == a && t.piece == piece {
		return true
	}
	if !slices.Contains(t.waiting, a) {
		t.waiting = append(t.waiting, a)
	}
	return false
}

// restart abandons the probation piece, so that another can be requested.
func (t *probation) restart() {
	t.conn = nil
	t.resume()
}

// resume wakes the connections with held-back requests.
func (t *probation) resume() {
	for _, a := range t.waiting {
		go a.resume()
	}
	t.waiting = nil
}

// markProven ends a peer's probation. It returns false if the peer was already proven.
func (s *peerTrust) markProven(peer string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.proven.Get(peer); ok {
		return false
	}
	s.proven.Set(peer, struct{}{})
	if t := s.probations[peer]; t != nil {
		delete(s.probations, peer)
		t.resume()
	}
	return true
}

func (s *peerTrust) isProven(peer string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.proven.Get(peer)
	return ok
}

// resetProven puts a peer back on probation and revokes its credit.
func (s *peerTrust) resetProven(peer string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.proven.Delete(peer)
	if a := s.accounts[peer]; a != nil {
		a.resetCredit()
	}
}

// ban bans a dockchain peer for banTTL.
func (s *peerTrust) ban(peer string, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !validPeer(peer) {
		return // an IP address may be reassigned to someone else
	}
	s.proven.Delete(peer)
	s.banned.Set(peer, now.Add(banTTL))
}

func (s *peerTrust) isBanned(peer string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	until, banned := s.banned.Peek(peer)
	if banned && now.After(until) {
		s.banned.Delete(peer)
		return false
	}
	return banned
}

// hasProbation reports whether any peer is on probation.
func (s *peerTrust) hasProbation() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.probations) > 0
}

// onData records that a peer has started sending its probation piece.
func (s *peerTrust) onData(a requester, piece uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[a.peerKey()]; t != nil && t.conn == a && t.piece == piece {
		t.begun = true
	}
}

// recordReject records that a peer rejected a request for part of a piece.
func (s *Swarm) recordReject(a requester, ih Infohash, piece uint32) {
	if f := s.fetchOf(ih); f != nil {
		f.refused.Store(true)
	}
	s.trusted.onReject(a, piece)
}

// onReject restarts a probation if the peer rejects the piece before sending any of it. Otherwise other peers finish
// the piece, which then shows whether the data was valid.
func (s *peerTrust) onReject(a requester, piece uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[a.peerKey()]; t != nil && t.conn == a && t.piece == piece && !t.begun {
		t.restart()
	}
}

// onSuspect handles a corrupt probation piece that had several senders. Normally a proven peer resends it, which
// identifies the culprit. If no peer is proven, the probation restarts, because the library may make no requests
// besides those held back.
func (s *peerTrust) onSuspect(peer string, piece int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[peer]; t != nil && t.conn != nil && int(t.piece) == piece && s.proven.Len() == 0 {
		t.restart()
	}
}

// retry restarts a peer's probation if its piece has been stalled since the given time.
func (s *peerTrust) retry(peer string, since time.Time) {
	s.mu.Lock()
	t := s.probations[peer]
	if t == nil || t.conn == nil {
		s.mu.Unlock()
		return
	}
	on, piece := t.conn, t.piece
	s.mu.Unlock()
	if !on.isStalled(piece, since) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if t.conn == on && t.piece == piece {
		t.restart()
	}
}

// removeConn forgets a connection that is closed.
func (s *peerTrust) removeConn(a requester) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.probations[a.peerKey()]
	if t == nil {
		return
	}
	t.waiting = slices.DeleteFunc(t.waiting, func(other requester) bool { return other == a })
	if t.conn == a {
		t.restart()
	}
	if t.conn == nil && len(t.waiting) == 0 {
		delete(s.probations, a.peerKey())
	}
}

// account returns a peer's account, creating it if needed.
func (s *peerTrust) account(peer string) *peerAccount {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.accounts[peer]
	if a != nil {
		return a
	}
	if len(s.accounts) >= maxTrusted {
		for peer, idle := range s.accounts {
			if idle.isSettled() {
				delete(s.accounts, peer)
				break
			}
		}
	}
	a = &peerAccount{hasher: s.hasher}
	s.accounts[peer] = a
	return a
}
