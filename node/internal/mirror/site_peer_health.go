package mirror

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

const (
	// neighbourCooldown is how long a neighbour is not asked who did not answer, or gave nothing. When
	// it asks for something itself, it is back.
	neighbourCooldown = 30 * time.Second
	// corruptCooldown is how long nothing is taken from one that gave wrong bytes. It may have been
	// deceived itself, so that is all.
	corruptCooldown = time.Hour
	// accusedCooldown is that for one that others say wrong bytes came from, or that gave a part
	// of what was wrong: who lies about that keeps nobody out for long.
	accusedCooldown = 10 * time.Minute
	// unsupportedCooldown is how long one is left alone that does not know these questions.
	unsupportedCooldown = 10 * time.Minute

	maxPeerHealthEntries = 4096
)

// peerHealth are the neighbours that are passed over for a while.
type peerHealth struct {
	mu           sync.Mutex
	unresponsive map[peer.ID]time.Time // until then
	corrupt      map[peer.ID]time.Time
	suspect      map[peer.ID]time.Time // until then the next wrong bytes are its own
	verified     map[peer.ID]time.Time // until then it is trusted to send without a cipher
}

func (s *peerHealth) isSkipped(p peer.ID, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Before(s.unresponsive[p]) || now.Before(s.corrupt[p])
}

func (s *peerHealth) isUnresponsive(p peer.ID, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Before(s.unresponsive[p])
}

// skipFor leaves a neighbour alone for a while.
func (s *peerHealth) skipFor(p peer.ID, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	setExpiry(&s.unresponsive, p, time.Now().Add(d))
}

// markResponsive takes that back.
func (s *peerHealth) markResponsive(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.unresponsive, p)
}

// markCorrupt notes who gave wrong bytes.
func (s *peerHealth) markCorrupt(p peer.ID, d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if until := time.Now().Add(d); until.After(s.corrupt[p]) {
		setExpiry(&s.corrupt, p, until)
	}
	delete(s.verified, p)
}

// markSuspect notes who may have given wrong bytes in good faith.
func (s *peerHealth) markSuspect(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	setExpiry(&s.suspect, p, time.Now().Add(corruptCooldown))
	delete(s.verified, p)
}

func (s *peerHealth) isSuspect(p peer.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Before(s.suspect[p])
}

// markVerified notes who gave something that was proven.
func (s *peerHealth) markVerified(p peer.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	setExpiry(&s.verified, p, time.Now().Add(corruptCooldown))
}

func (s *peerHealth) isVerified(p peer.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Before(s.verified[p])
}

func setExpiry(m *map[peer.ID]time.Time, p peer.ID, until time.Time) {
	if *m == nil || len(*m) >= maxPeerHealthEntries {
		*m = map[peer.ID]time.Time{}
	}
	(*m)[p] = until
}
