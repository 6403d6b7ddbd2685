package swarm

import (
	"errors"
	"time"
)

// ErrPaused: the swarm is paused, and connects to nobody.
var ErrPaused = errors.New("the swarm is paused")

// errTooManyConns means that Config.Conns connections are already open.
var errTooManyConns = errors.New("the connection limit is reached")

// SetPaused pauses or resumes all traffic. Pausing closes all connections and prevents new ones; fetches wait without
// hitting their idle timeout. SetPaused is idempotent.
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

// Paused reports whether the swarm is paused.
func (s *Swarm) Paused() bool { return s.paused.Load() }

// mayConnect returns an error if the swarm is paused or at its connection limit.
func (s *Swarm) mayConnect() error {
	switch {
	case s.paused.Load():
		return ErrPaused
	case s.limiter.conns() >= s.cfg.Conns:
		return errTooManyConns
	}
	return nil
}

// resetBackoff allows all peers to be redialled immediately.
func (c *peerSet) resetBackoff() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.peers {
		ct.nextDial, ct.backoff = time.Time{}, minRedialDelay
	}
}

// resetTimeouts reports whether the swarm is paused, and if so restarts the fetch's idle timeouts.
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
