package swarm

import (
	"slices"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
)

// A node asks a peer that is new to it for one piece, on whichever torrent, and for more when
// that has verified: see account. A peer of ours that sent wrong bytes is banned from all
// torrents. So who sends garbage gets rid of one piece of it.

const (
	// banTTL is how long a peer of ours that sent wrong bytes has no streams.
	banTTL = time.Hour
	// probationTimeout is how long a new peer that owes nothing waits for others to send the
	// rest of a piece before it is asked for another one.
	probationTimeout = time.Second
	// maxTrusted bounds the number of proven peers, of bans and of accounts.
	maxTrusted = 10_000
)

// An requester is a connection on which a peer is asked for pieces.
type requester interface {
	peerKey() string
	// pieceLength is that of the torrent, 0 if it is not fetched.
	pieceLength() int64
	// isClosed says that leaves is or will be called.
	isClosed() bool
	// resume asks for what waits.
	resume()
	// isStalled says that the peer has owed nothing since then, and that others have to send the
	// rest of a piece.
	isStalled(piece uint32, since time.Time) bool
}

// banned says whether a peer has no connections for a torrent.
func (s *Swarm) banned(ih Infohash, peer string) bool {
	f := s.fetchOf(ih)
	return s.trusted.isBanned(peer, time.Now()) || f != nil && f.blame.isBanned(peer)
}

// trust notes that a peer sent something right.
func (s *Swarm) trust(peer string) {
	if s.trusted.markProven(peer) {
		for _, w := range s.wiresTo(peer) {
			w.Trust()
		}
	}
}

// wiresTo are the streams to a peer of ours.
func (s *Swarm) wiresTo(peer string) []*wireConn {
	return s.wires.filter(func(a peerAddr) bool { return a.peer == peer })
}

// ban cuts a peer of ours off for all torrents.
func (s *Swarm) ban(peer string) {
	s.trusted.ban(peer, time.Now())
	for _, w := range s.wiresTo(peer) {
		go func() { _ = w.Close() }() // locks may be held
	}
}

// peerTrust is what came of asking peers.
type peerTrust struct {
	hasher *batchHasher

	mu         sync.Mutex
	proven     *cache.LRU[string, struct{}]  // peers that sent valid data
	accounts   map[string]*peerAccount       // of each peer
	banned     *cache.LRU[string, time.Time] // expiry; read with Peek, so that the oldest ban is evicted first
	probations map[string]*probation
}

// A probation is the one piece that a new peer is asked for.
type probation struct {
	conn    requester // where it was asked, nil while it is to be asked
	piece   uint32
	begun   bool        // it sent some of it
	waiting []requester // have requests for other pieces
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

// allow says whether a peer may be asked for a piece now. If not, the asker is resumed
// when that may have changed.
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

// restart has the peer asked for another piece.
func (t *probation) restart() {
	t.conn = nil
	t.resume()
}

// resume has those that wait ask again.
func (t *probation) resume() {
	for _, a := range t.waiting {
		go a.resume()
	}
	t.waiting = nil
}

// markProven notes that a peer sent something right, and says whether that is new.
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

// resetProven has a peer prove itself once more.
func (s *peerTrust) resetProven(peer string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.proven.Delete(peer)
	if a := s.accounts[peer]; a != nil {
		a.resetCredit()
	}
}

// ban notes that a peer sent something wrong.
func (s *peerTrust) ban(peer string, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !validPeer(peer) {
		return // an address, which others may have next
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

// hasProbation says whether some peer is asked for its first piece.
func (s *peerTrust) hasProbation() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.probations) > 0
}

// onData notes that a peer begins to send some of a piece.
func (s *peerTrust) onData(a requester, piece uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[a.peerKey()]; t != nil && t.conn == a && t.piece == piece {
		t.begun = true
	}
}

// refuses notes that a peer does not send some of a piece.
func (s *Swarm) refuses(a requester, ih Infohash, piece uint32) {
	if f := s.fetchOf(ih); f != nil {
		f.refused.Store(true)
	}
	s.trusted.onReject(a, piece)
}

// onReject notes that a peer does not send some of a piece. If it sent none of it, it is asked
// for another one; else others send the rest first, which tells what it is worth.
func (s *peerTrust) onReject(a requester, piece uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[a.peerKey()]; t != nil && t.conn == a && t.piece == piece && !t.begun {
		t.restart()
	}
}

// onSuspect notes that the piece a peer was asked for is wrong, and that others sent some of it.
// Who has sent something right sends it again, which tells who lied. If nobody has, the peer is
// asked for another piece now: what waits may be all that the library asks it for until then.
func (s *peerTrust) onSuspect(peer string, piece int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.probations[peer]; t != nil && t.conn != nil && int(t.piece) == piece && s.proven.Len() == 0 {
		t.restart()
	}
}

// retry has a new peer asked for another piece if it has owed nothing since then, and the first
// says nothing of it.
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

// account is that of a peer.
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
