package swarm

// Traffic holds the byte totals and the current connection count of one class of peers.
type Traffic struct {
	Class Class
	// TorrentUp and TorrentDown count BitTorrent traffic, with overhead, and bytes passed to AwaitTurn. RequestUp and
	// RequestDown count bytes passed to AwaitUpload and Downloaded.
	TorrentUp, TorrentDown int64
	RequestUp, RequestDown int64
	Conns                  int
}

// Stats holds a swarm's current gauges and its counters since New.
type Stats struct {
	// Sent and Received count the piece data of all torrents in bytes, without protocol overhead.
	Sent     int64
	Received int64
	// Wasted is the part of Received that was duplicate or unrequested. It excludes corrupt pieces.
	Wasted int64
	// SavedUp and SavedDown are the bytes of Sent and Received that compression saved on the wire.
	SavedUp, SavedDown int64

	Traffic  [NumClasses]Traffic
	Loaded   int // torrents currently loaded
	Active   int // loaded torrents with peers or a running fetch
	Fetching int // torrents being fetched
	Seeds    int // torrents passed to Seed, loaded or not

	Unreachable int64 // connections that could not be made
	Banned      int64 // bans for corrupt data, counted per peer and torrent
	Refused     int64 // inbound connections refused because of limits
}

// Saved returns the bytes saved by compression in both directions.
func (s Stats) Saved() int64 { return s.SavedUp + s.SavedDown }

// Stats returns a snapshot of the swarm's statistics.
func (s *Swarm) Stats() Stats {
	lib := s.cl.ConnStats()
	here := s.reusedBytes.Load()
	received, useful := lib.BytesReadData.Int64()-here, lib.BytesReadUsefulData.Int64()-here
	out := Stats{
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
func (l *limiter) traffic() (out [NumClasses]Traffic) {
	for c := range l.counts {
		n := &l.counts[c]
		out[c] = Traffic{
			Class:     Class(c),
			TorrentUp: n.up[kindTorrent].Load(), TorrentDown: n.down[kindTorrent].Load(),
			RequestUp: n.up[kindRequest].Load(), RequestDown: n.down[kindRequest].Load(),
			Conns: int(n.conns.Load()),
		}
	}
	return out
}

// Traffic returns Stats().Traffic, but is cheaper.
func (s *Swarm) Traffic() [NumClasses]Traffic { return s.limiter.traffic() }

// countEvents wraps observe to count failed dials and bans.
func (s *Swarm) countEvents(observe func(string, Event)) func(string, Event) {
	return func(peer string, e Event) {
		switch e.Kind {
		case Unreachable:
			s.unreachable.Add(1)
		case BadPiece, BadInfo:
			s.bans.Add(1)
		}
		observe(peer, e)
	}
}
