package swarmdefs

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
