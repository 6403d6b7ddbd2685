package swarm

import (
	"slices"
	"time"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// silent returns the dockchain peers that have data this fetch needs, but have sent nothing for Config.Stall.
func (c *peerSet) silent(now time.Time) []*peerState {
	stall := c.f.s.cfg.Stall
	c.mu.Lock()
	var quiet []*peerState
	for _, ct := range c.byName {
		if len(ct.conns) > 0 && ct.isNode && now.Sub(ct.since) > stall && now.Sub(ct.lastUseful) > stall {
			quiet = append(quiet, ct)
		}
	}
	c.mu.Unlock()
	return slices.DeleteFunc(quiet, func(ct *peerState) bool {
		return (c.f.hasInfo() && !c.isOverdue(ct, now)) || !slices.ContainsFunc(ct.open(c), c.f.peerHasMissing)
	})
}

// slow returns the connections of dockchain peers that leave requests unanswered while other peers deliver. Closing
// them frees their pieces. Such a peer may just have a slow link, so it is redialled later with twice the timeout.
func (c *peerSet) slow(now time.Time) []*torrent.PeerConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isolating {
		return nil
	}
	var late []*peerState
	others := false
	for _, ct := range c.byName {
		if len(ct.conns) == 0 {
			continue
		}
		quiet := c.stalledFor(ct, now)
		if quiet > 0 && quiet >= max(ct.slowTimeout, slowPeerTimeout) {
			late = append(late, ct)
		} else if now.Sub(ct.lastUseful) < slowPeerTimeout {
			others = true
		}
	}
	if !others {
		return nil
	}
	var conns []*torrent.PeerConn
	for _, ct := range late {
		ct.slowTimeout = 2 * max(ct.slowTimeout, slowPeerTimeout)
		ct.nextDial = now.Add(ct.slowTimeout)
		for pc := range ct.conns {
			conns = append(conns, pc)
		}
	}
	return conns
}

// reportUnresponsive emits a Timeout event if the peer missed a request and has never sent data.
func (w *wireConn) reportUnresponsive(now time.Time) {
	if w.flow.takeUnresponsive(now) {
		w.s.cfg.Observe(w.addr.peer, swarmdefs.Event{Kind: swarmdefs.Timeout, Infohash: w.addr.ih})
	}
}

// reportUnresponsive emits a Timeout event for each connected peer that missed a request and has never sent data.
func (c *peerSet) reportUnresponsive(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		for _, w := range c.f.s.wires.all(peerAddr{c.f.job.Infohash, ct.name}) {
			w.reportUnresponsive(now)
		}
	}
}

// stalledFor is how long a peer has left requests unanswered.
func (c *peerSet) stalledFor(ct *peerState, now time.Time) time.Duration {
	if w := c.f.s.wires.newest(peerAddr{c.f.job.Infohash, ct.name}); w != nil && ct.isNode {
		return w.flow.stalledFor(now)
	}
	return 0
}

// isOverdue reports whether a peer is at fault for sending nothing: it is choking this node or has ignored requests
// for Config.Stall.
func (c *peerSet) isOverdue(ct *peerState, now time.Time) bool {
	w := c.f.s.wires.newest(peerAddr{c.f.job.Infohash, ct.name})
	return w == nil || w.choked.Load() || w.flow.stalledFor(now) > c.f.s.cfg.Stall
}

// sendReadPosition tells dockchain peers which piece the local reader is waiting for.
func (c *peerSet) sendReadPosition(piece int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		if len(ct.conns) == 0 || !ct.isNode {
			continue
		}
		if w := c.f.s.wires.newest(peerAddr{c.f.job.Infohash, ct.name}); w != nil {
			w.sendReadPosition(piece)
		}
	}
}

// hasIdlePeer reports whether one peer is idle while another leaves requests unanswered.
func (c *peerSet) hasIdlePeer(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	idle, late := false, false
	for _, ct := range c.byName {
		if len(ct.conns) == 0 || !ct.isNode {
			continue
		}
		if w := c.f.s.wires.newest(peerAddr{c.f.job.Infohash, ct.name}); w != nil {
			idle = idle || w.flow.idle()
			late = late || w.flow.stalledFor(now) > stealGrace
		}
	}
	return idle && late
}

// retry unblocks new peers, which are asked for only one piece until it is verified. If that piece has stalled, the
// peer may be asked for another. The wait is shorter while the fetch uses one peer at a time, because no other peer
// will finish the piece.
func (c *peerSet) retry(now time.Time) {
	c.mu.Lock()
	since := now.Add(-probationTimeout)
	if c.isolating {
		since = now.Add(-watchdogInterval)
	}
	var peers []string
	for _, ct := range c.byName {
		if len(ct.conns) > 0 {
			peers = append(peers, ct.name)
		}
	}
	c.mu.Unlock()
	for _, peer := range peers {
		c.f.s.trusted.retry(peer, since)
	}
}

// rotate disconnects the current peer if it has been silent or connected for too long, so that another gets a turn. It
// does nothing unless the fetch is using one peer at a time to find a faulty one.
func (c *peerSet) rotate(now time.Time) {
	c.mu.Lock()
	timeout := min(isolationTimeout, c.f.s.cfg.Stall)
	if !c.isolating || now.Sub(c.switched) < timeout {
		c.mu.Unlock()
		return
	}
	var conns []*torrent.PeerConn
	for _, ct := range c.byName {
		// Double the timeout on each try, since the peer may only be slow.
		turn := retry.Backoff{Min: timeout, Max: maxIsolationTimeout}.Delay(ct.failedIsolations)
		if !ct.isNode {
			turn = max(turn, min(clientInfoIdleTimeout, c.f.s.cfg.Stall))
		}
		quiet := now.Sub(ct.lastUseful) > turn && now.Sub(ct.since) > turn
		if len(ct.conns) == 0 || (!quiet && now.Sub(ct.since) < maxIsolationTimeout) {
			continue
		}
		ct.failedIsolations++
		c.switched = now
		ct.nextDial = now.Add(timeout)
		for pc := range ct.conns {
			conns = append(conns, pc)
		}
	}
	c.mu.Unlock()
	c.f.s.closeConns(conns)
}
