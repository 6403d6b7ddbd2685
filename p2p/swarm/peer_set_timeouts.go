package swarm

import (
	"slices"
	"time"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/internal/retry"
)

// silent are the peers of ours that hold what is missing and send none of it.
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
		return c.f.hasInfo() && !c.isOverdue(ct, now) || !slices.ContainsFunc(ct.open(c), c.f.peerHasMissing)
	})
}

// slow are the connections of peers of ours that leave requests unanswered while
// others send, so that no piece waits for one of them. Who is cut off is dialled
// again later and has twice the time then: it may have a slow link.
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

// reportUnresponsive tells of a peer that claims to have pieces, was asked for some, and sent nothing at all.
func (w *wireConn) reportUnresponsive(now time.Time) {
	if w.flow.takeUnresponsive(now) {
		w.s.cfg.Observe(w.addr.peer, Event{Kind: Timeout, Infohash: w.addr.ih})
	}
}

// reportUnresponsive does so for all that are connected.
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

// isOverdue says whether it is a peer's fault that nothing comes from it: it was asked
// for something a while ago, or never lets itself be asked.
func (c *peerSet) isOverdue(ct *peerState, now time.Time) bool {
	w := c.f.s.wires.newest(peerAddr{c.f.job.Infohash, ct.name})
	return w == nil || w.choked.Load() || w.flow.stalledFor(now) > c.f.s.cfg.Stall
}

// sendReadPosition tells peers of ours which piece is waited for.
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

// hasIdlePeer says that some peer has nothing to do while another leaves requests
// unanswered.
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

// retry has new peers asked for another piece if the first says nothing of them: who is asked
// alone soon, for nobody else sends the rest.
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

// rotate ends the examination of a peer that brings nothing and lets the next
// one have its turn.
func (c *peerSet) rotate(now time.Time) {
	c.mu.Lock()
	patience := min(isolationTimeout, c.f.s.cfg.Stall)
	if !c.isolating || now.Sub(c.switched) < patience {
		c.mu.Unlock()
		return
	}
	var conns []*torrent.PeerConn
	for _, ct := range c.byName {
		// Twice as long each turn: it may be slow, not silent.
		turn := retry.Backoff{Min: patience, Max: maxIsolationTimeout}.Delay(ct.failedIsolations)
		if !ct.isNode {
			turn = max(turn, min(clientInfoIdleTimeout, c.f.s.cfg.Stall))
		}
		quiet := now.Sub(ct.lastUseful) > turn && now.Sub(ct.since) > turn
		if len(ct.conns) == 0 || !quiet && now.Sub(ct.since) < maxIsolationTimeout {
			continue
		}
		ct.failedIsolations++
		c.switched = now
		ct.nextDial = now.Add(patience)
		for pc := range ct.conns {
			conns = append(conns, pc)
		}
	}
	c.mu.Unlock()
	c.f.s.closeConns(conns)
}
