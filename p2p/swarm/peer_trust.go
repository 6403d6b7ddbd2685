package swarm

import (
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A new peer is on probation: it is asked for a single piece across all torrents, and for more only once that piece is
// verified (see peerAccount). A dockchain peer that sends corrupt data is banned from all torrents. A new peer can
// therefore waste only one piece.

const (
	// banTTL is how long a dockchain peer stays banned after sending corrupt data.
	banTTL = time.Hour
	// probationTimeout applies to new peers, which are asked for only one piece until it is verified. It is how long
	// such a peer stays idle while others finish that piece, before it is asked for another.
	probationTimeout = time.Second
	// maxTrusted limits the entries in each of three tables: peers that sent valid data, banned peers, and per-peer
	// byte counters.
	maxTrusted = 10_000
)

// A requester is a connection that requests pieces from a peer.
type requester interface {
	peerKey() string
	// pieceLength returns the torrent's piece length, or 0 if it is not being fetched.
	pieceLength() int64
	// isClosed reports whether the connection is closed, so that removeConn has been or will be called.
	isClosed() bool
	// resume retries the block requests that were delayed by the peer's limit of unverified data.
	resume()
	// isStalled reports whether the connection has been idle since the given time while the piece depends on other
	// peers.
	isStalled(piece uint32, since time.Time) bool
}

// banned reports whether a peer is banned globally or from this torrent.
func (s *Swarm) banned(ih metainfo.Infohash, peer string) bool {
	f := s.fetchOf(ih)
	return s.trusted.isBanned(peer, time.Now()) || (f != nil && f.blame.isBanned(peer))
}

// trust records that a peer sent valid data. The peer may then be asked for more than one piece, and its LAN streams
// may switch to unencrypted TCP.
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
		w.closeCorrupt()
	}
}

// peerTrust limits how much corrupt data a peer can deliver, across all torrents. A new peer is asked for only one
// piece (its probation). After that, its limit of unverified data grows with the valid data that it sends. peerTrust
// also tracks bans.
type peerTrust struct {
	hasher *batchHasher

	mu         sync.Mutex
	proven     *lru.LRU[string, struct{}]  // peers that sent valid data
	accounts   map[string]*peerAccount     // verified and unverified byte counts of each peer
	banned     *lru.LRU[string, time.Time] // when each ban ends; use Peek, so that the oldest is evicted first
	probations map[string]*probation
}

// A probation tracks the test of a new peer, which is asked for only one piece until that piece passes verification.
type probation struct {
	conn    requester // the connection that requested the piece; nil if none has
	piece   uint32
	begun   bool        // the peer has started sending the piece
	waiting []requester // connections with held-back requests
}

func newPeerTrust(h *batchHasher) *peerTrust {
	return &peerTrust{
		hasher:     h,
		proven:     lru.New[string, struct{}](maxTrusted),
		accounts:   map[string]*peerAccount{},
		banned:     lru.New[string, time.Time](maxTrusted),
		probations: map[string]*probation{},
	}
}

// allow reports whether connection a may request the piece now. A peer that has not yet sent valid data may be asked
// for only one piece. After a refusal, a.resume is called when the answer may have changed.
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

// restart gives up on the single test piece requested from a new peer, so that another piece can be requested.
func (t *probation) restart() {
	t.conn = nil
	t.resume()
}

// resume makes the connections to a new peer retry the requests that were delayed while its first piece was
// unverified.
func (t *probation) resume() {
	for _, a := range t.waiting {
		go a.resume()
	}
	t.waiting = nil
}

// markProven records that a peer sent valid data, which lifts the one-piece limit for new peers. It returns false if
// that was already recorded.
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

// resetProven forgets that a peer has sent valid data. Like a new peer, it is then asked for only one piece until that
// piece is verified.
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

// hasProbation reports whether any peer is still limited to one piece because it has not yet sent valid data.
func (s *peerTrust) hasProbation() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.probations) > 0
}

// onData records that data of a piece arrived on connection a, if that is the single piece with which a new peer is
// being tested.
func (s *peerTrust) onData(a requester, piece uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[a.peerKey()]; t != nil && t.conn == a && t.piece == piece {
		t.begun = true
	}
}

// recordReject records that a peer rejected a request for part of a piece.
func (s *Swarm) recordReject(a requester, ih metainfo.Infohash, piece uint32) {
	if f := s.fetchOf(ih); f != nil {
		f.refused.Store(true)
	}
	s.trusted.onReject(a, piece)
}

// onReject handles a new peer's rejection of the single piece with which it is being tested. If the peer has sent none
// of it, another piece may be requested. Otherwise other peers finish the piece, whose hash then shows whether the
// peer's part was valid.
func (s *peerTrust) onReject(a requester, piece uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[a.peerKey()]; t != nil && t.conn == a && t.piece == piece && !t.begun {
		t.restart()
	}
}

// onSuspect handles a corrupt piece that came partly from peer. A new peer is limited to one test piece, and normally
// waits for a trusted peer to resend it, which identifies the culprit. If this was the test piece and no peer is
// trusted yet, onSuspect allows another test piece, so that the download does not hang.
func (s *peerTrust) onSuspect(peer string, piece int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[peer]; t != nil && t.conn != nil && int(t.piece) == piece && s.proven.Len() == 0 {
		t.restart()
	}
}

// retry lets a new peer be asked for another piece if the single piece with which it is being tested has been stalled
// since the given time.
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

// account returns the counters of the peer's verified and unverified bytes, creating them if needed.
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
