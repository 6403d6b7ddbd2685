package site

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/lru"
)

const (
	// neighbourCooldown is how long a neighbour is skipped after it timed out or sent no data. A request from the
	// neighbour ends the cooldown.
	neighbourCooldown = 30 * time.Second
	// corruptCooldown is how long a neighbour is skipped after it sent corrupt data. There is no further penalty,
	// because the neighbour may have been deceived itself.
	corruptCooldown = time.Hour
	// unsupportedCooldown is how long a nearby node is skipped after it sent an invalid response when asked whether it
	// has a blob. It also applies to the choice of trackers, after a node refused to be one.
	unsupportedCooldown = 10 * time.Minute

	maxPeerHealthEntries = 4096
)

// peerHealth tracks how neighbours have behaved recently.
type peerHealth struct {
	mu           sync.Mutex // makes updates that span several of the peer tables atomic
	unresponsive *expiries
	corrupt      *expiries
	suspect      *expiries // peers that passed on corrupt data once, perhaps unknowingly
	verified     *expiries // peers that sent valid data and may use plaintext streams
	noTracker    *expiries // peers that refused to act as a tracker
	followFrom   time.Time // see pauseFollowing
}

func newPeerHealth() *peerHealth {
	return &peerHealth{
		unresponsive: lru.New[peer.ID, time.Time](maxPeerHealthEntries),
		corrupt:      lru.New[peer.ID, time.Time](maxPeerHealthEntries),
		suspect:      lru.New[peer.ID, time.Time](maxPeerHealthEntries),
		noTracker:    lru.New[peer.ID, time.Time](maxPeerHealthEntries),
		verified:     lru.New[peer.ID, time.Time](maxPeerHealthEntries),
	}
}

func (s *peerHealth) isSkipped(p peer.ID, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Before(expiry(s.unresponsive, p)) || now.Before(expiry(s.corrupt, p))
}

func (s *peerHealth) isCorrupt(p peer.ID, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Before(expiry(s.corrupt, p))
}

func (s *peerHealth) isUnresponsive(p peer.ID, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Before(expiry(s.unresponsive, p))
}

// skipFor marks p as unresponsive for d.
func (s *peerHealth) skipFor(p peer.ID, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unresponsive.Set(p, time.Now().Add(d))
}

// markResponsive clears the mark that p is unresponsive, so that it is no longer skipped for that reason.
func (s *peerHealth) markResponsive(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unresponsive.Delete(p)
}

// markCorrupt records that p sent wrong bytes, and skips it for at least d.
func (s *peerHealth) markCorrupt(p peer.ID, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if until := time.Now().Add(d); until.After(expiry(s.corrupt, p)) {
		s.corrupt.Set(p, until)
	}
	s.verified.Delete(p)
}

// markSuspect records that p may have relayed wrong bytes in good faith.
func (s *peerHealth) markSuspect(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspect.Set(p, time.Now().Add(corruptCooldown))
	s.verified.Delete(p)
}

func (s *peerHealth) isSuspect(p peer.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Before(expiry(s.suspect, p))
}

// markVerified records that p sent bytes that matched their digest.
func (s *peerHealth) markVerified(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.verified.Set(p, time.Now().Add(corruptCooldown))
}

func (s *peerHealth) isVerified(p peer.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Before(expiry(s.verified, p))
}

// pauseFollowing makes new clients wait for the digest, after members' bytes were part of a wrong blob. It covers all
// members and blobs: the culprit may be unknown, others may relay from it, and it may have more damaged blobs.
func (s *peerHealth) pauseFollowing() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.followFrom = time.Now().Add(corruptCooldown)
}

// allowsFollowing reports whether a new client may read members' bytes before the digest has matched.
func (s *peerHealth) allowsFollowing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !time.Now().Before(s.followFrom)
}

// mayTrack reports whether p is worth trying as a tracker.
func (s *peerHealth) mayTrack(p peer.ID, now time.Time) bool {
	return !s.isSkipped(p, now) && !now.Before(expiry(s.noTracker, p))
}

func (s *peerHealth) markNoTracker(p peer.ID) {
	s.noTracker.Set(p, time.Now().Add(unsupportedCooldown))
}

func (s *peerHealth) clearNoTracker(p peer.ID) { s.noTracker.Delete(p) }

// expiries maps each peer to the time at which a temporary mark on it, such as unresponsive or suspect, expires.
type expiries = lru.LRU[peer.ID, time.Time]

// expiry returns the expiry time that m holds for peer p, or the zero time if there is none.
func expiry(m *expiries, p peer.ID) time.Time {
	until, _ := m.Get(p)
	return until
}
