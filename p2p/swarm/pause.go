package swarm

import (
	"errors"
	"time"
)

// ErrPaused: the swarm is paused, and connects to nobody.
var ErrPaused = errors.New("the swarm is paused")

// errTooManyConns: as many connections as the budget has are open.
var errTooManyConns = errors.New("all connections of the budget are in use")

// SetPaused stops all traffic, or lets it go on: connections are closed, nobody is
// let in or dialled, and fetches stand still until it ends; they do not fail for
// it. It is no harm to say the same twice.
func (s *Swarm) SetPaused(paused bool) {
	if s.paused.Swap(paused) == paused {
		return
	}
	if paused {
		s.limiter.closeAll()
	}
	s.fetchMu.RLock()
	defer s.fetchMu.RUnlock()
	for _, f := range s.fetches {
		if !paused {
			f.peers.resetBackoff()
		}
		f.wakeWatchdog()
	}
}

// Paused says whether it is.
func (s *Swarm) Paused() bool { return s.paused.Load() }

// mayConnect says whether one more connection may be dialled.
func (s *Swarm) mayConnect() error {
	switch {
	case s.paused.Load():
		return ErrPaused
	case s.limiter.conns() >= s.cfg.Conns:
		return errTooManyConns
	}
	return nil
}

// resetBackoff lets everybody be dialled again at once.
func (c *peerSet) resetBackoff() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.peers {
		ct.nextDial, ct.backoff = time.Time{}, minRedialDelay
	}
}

// resetTimeouts keeps a fetch from losing patience while the swarm is paused.
func (f *fetch) resetTimeouts() bool {
	if !f.s.paused.Load() {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastVerified = time.Now()
	if f.meta != nil {
		f.meta.lastProgress = f.lastVerified
	}
	return true
}
