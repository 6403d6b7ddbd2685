package swarm

import "time"

// recordProgress notes n bytes that arrived, of pieces that may take long: a slow link gets on, and
// who sends next to nothing does not.
func (f *fetch) recordProgress(n int64, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.progressBytes += n
	least := float64(f.job.LeastRate) * now.Sub(f.progressTime()).Seconds()
	if f.job.LeastRate > 0 && f.progressBytes > 0 && float64(f.progressBytes) >= least {
		f.lastProgress, f.progressBytes = now, 0
	}
}

// progressTime is when the fetch got on last, or began. The caller holds mu.
func (f *fetch) progressTime() time.Time {
	if f.lastProgress.After(f.lastVerified) {
		return f.lastProgress
	}
	return f.lastVerified
}

func (f *fetch) checkIdleTimeout() {
	f.mu.Lock()
	quiet := time.Since(f.progressTime())
	f.mu.Unlock()
	if f.job.Patience <= 0 || quiet < f.job.Patience {
		return
	}
	if f.peers.size() == 0 {
		f.fail(ErrNoPeers)
		return
	}
	f.fail(ErrStalled)
}

// takeNewBytes is how many bytes came from peers since it was asked last, also of messages that
// have not ended.
func (c *peerSet) takeNewBytes() (n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, ct := range c.byName {
		if len(ct.conns) == 0 {
			continue
		}
		for _, came := range c.f.flows(ct.name) {
			n += came.takeNewBytes()
		}
	}
	return n
}

// flows are what comes from a peer, on each of its connections.
func (f *fetch) flows(peer string) (flows []*flow) {
	for _, w := range f.s.wires.all(peerAddr{f.job.Infohash, peer}) {
		flows = append(flows, w.flow)
	}
	for _, in := range f.s.clientConns.all(peer) {
		flows = append(flows, in.flow)
	}
	return flows
}
