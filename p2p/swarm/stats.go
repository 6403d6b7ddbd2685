package swarm

import "github.com/dockchains/dockchain/p2p/swarm/swarmdefs"

// Stats returns a snapshot of the swarm's statistics.
func (s *Swarm) Stats() swarmdefs.Stats {
	lib := s.cl.ConnStats()
	here := s.reusedBytes.Load()
	received, useful := lib.BytesReadData.Int64()-here, lib.BytesReadUsefulData.Int64()-here
	out := swarmdefs.Stats{
		Sent: s.sent.Load() + lib.BytesWrittenData.Int64(), Received: received, Wasted: max(received-useful, 0),
		SavedUp: s.savedUp.Load(), SavedDown: s.savedDown.Load(),
		Unreachable: s.unreachable.Load(), Banned: s.bans.Load(), Refused: s.refused.Load(),
	}
	out.Traffic = s.limiter.traffic()
	s.mu.Lock()
	defer s.mu.Unlock()
	out.Loaded, out.Seeds = len(s.open), len(s.seeds)
	for _, e := range s.open {
		if e.fetching {
			out.Fetching++
		}
		if e.fetching || e.t.Stats().ActivePeers > 0 {
			out.Active++
		}
	}
	return out
}

// traffic returns the counters of each class.
func (l *limiter) traffic() (out [swarmdefs.NumClasses]swarmdefs.Traffic) {
	for c := range l.counts {
		n := &l.counts[c]
		out[c] = swarmdefs.Traffic{
			Class:     swarmdefs.Class(c),
			TorrentUp: n.up[kindTorrent].Load(), TorrentDown: n.down[kindTorrent].Load(),
			RequestUp: n.up[kindRequest].Load(), RequestDown: n.down[kindRequest].Load(),
			Conns: int(n.conns.Load()),
		}
	}
	return out
}

// Traffic returns Stats().Traffic, but is cheaper.
func (s *Swarm) Traffic() [swarmdefs.NumClasses]swarmdefs.Traffic { return s.limiter.traffic() }

// countEvents wraps observe to count failed dials and bans.
func (s *Swarm) countEvents(observe func(string, swarmdefs.Event)) func(string, swarmdefs.Event) {
	return func(peer string, e swarmdefs.Event) {
		switch e.Kind {
		case swarmdefs.Unreachable:
			s.unreachable.Add(1)
		case swarmdefs.BadPiece, swarmdefs.BadInfo:
			s.bans.Add(1)
		}
		observe(peer, e)
	}
}
