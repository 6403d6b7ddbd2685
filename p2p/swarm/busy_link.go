package swarm

import (
	"net"
	"slices"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// On a thin link, a block waits for many seconds behind other streams, and the multiplexer hides a frame until it is
// whole. Dropping the peer or asking another would transfer the bytes in flight twice.

const (
	// A connection is busy if it receives minBusyBytes within busyInterval. Pings and gossip stay below that.
	busyInterval = time.Second
	minBusyBytes = 2 << 10
	// maxBytesAhead is how much a connection may receive before a waiting stream must get its turn.
	maxBytesAhead = 8 * nodeChunk
	// slowBlock is the time from a request to its last byte above which a peer is unlikely to overtake another.
	slowBlock = stealGrace / 2
	// maxBlockTimes is how many of its own block times a slow peer waits for a block that another is sending.
	maxBlockTimes = 6
)

// multiplexedConn is optionally implemented by the streams of Config.Dial and Swarm.Accept. ConnReceived returns the
// bytes that the stream's connection has received, for all its streams.
type multiplexedConn interface{ ConnReceived() uint64 }

func connReceived(c net.Conn) int64 {
	switch c := c.(type) {
	case *inboundConn:
		return connReceived(c.Conn)
	case *meteredConn:
		return connReceived(c.Conn)
	case multiplexedConn:
		return int64(c.ConnReceived())
	}
	return 0
}

// A connSample is a reading of connReceived.
type connSample struct {
	at    time.Time
	total int64
}

// sampleConn takes the connection's total of received bytes. It returns the new ones, and counts them as activity, if
// the stream is waiting behind them.
func (f *flow) sampleConn(total int64, now time.Time) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	last := f.sample
	if now.Sub(last.at) < busyInterval {
		return 0
	}
	f.sample = connSample{now, total}
	n := total - last.total
	isWaiting := len(f.pending) > 0 || f.throttled > 0 || f.unread > 0
	if last.at.IsZero() || !isWaiting || n < minBusyBytes {
		return 0
	}
	f.bytesAhead += n
	if f.bytesAhead > maxBytesAhead {
		return 0
	}
	f.lastActive = now
	return n
}

// isSending reports whether the peer is active and owes block r, which was requested at most maxAge ago.
func (f *flow) isSending(r requestKey, maxAge time.Duration, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	requested := f.pending[r].at
	if f.current == r && f.unread > 0 {
		requested = f.currentAt
	}
	return now.Sub(requested) < maxAge && now.Sub(f.lastActive) < slowPeerTimeout
}

// isDuplicate reports whether another node is sending block r, and this one would be no faster.
func (w *wireConn) isDuplicate(r requestKey) bool {
	blockTime := time.Duration(w.flow.account.blockTime.Load())
	if blockTime == 0 { // the peer first shows its speed with another block
		blockTime = slowBlock
	}
	return blockTime >= slowBlock && slices.ContainsFunc(w.s.wiresOf(w.addr.ih), func(other *wireConn) bool {
		return other != w && other.flow.isSending(r, maxBlockTimes*blockTime, time.Now())
	})
}

// wiresOf returns the streams of a torrent, to all dockchain peers.
func (s *Swarm) wiresOf(ih metainfo.Infohash) []*wireConn {
	return s.wires.filter(func(a peerAddr) bool { return a.ih == ih })
}

// checkBusyLinks counts the bytes behind which the fetch waits as progress, and retries the requests that were held
// back as duplicates.
func (f *fetch) checkBusyLinks(now time.Time) {
	for _, w := range f.s.wiresOf(f.job.Infohash) {
		f.recordProgress(w.flow.sampleConn(connReceived(w.Conn), now), now)
		if w.throttle.hasDuplicates.Load() {
			w.throttle.hasDuplicates.Store(false)
			go w.resume()
		}
	}
}
