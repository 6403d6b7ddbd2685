package swarm

import (
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// recordProgress records n received bytes and resets the idle timeout if the rate is at least Job.LeastRate. A slow
// link thus keeps the fetch alive, but a trickle does not.
func (f *fetch) recordProgress(n int64, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.progressBytes += n
	least := float64(f.job.LeastRate) * now.Sub(f.progressTime()).Seconds()
	if f.job.LeastRate > 0 && f.progressBytes > 0 && float64(f.progressBytes) >= least {
		f.lastProgress, f.progressBytes = now, 0
	}
}

// progressTime returns when the fetch last made progress, or its start. The caller holds mu.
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
		f.fail(swarmdefs.ErrNoPeers)
		return
	}
	f.fail(swarmdefs.ErrStalled)
}

// takeNewBytes returns the bytes received from all peers since the last call, including partial messages.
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

// flows returns the flow-control state (pending requests and latency) of each connection to the peer.
func (f *fetch) flows(peer string) (flows []*flow) {
	for _, w := range f.s.wires.all(peerAddr{f.job.Infohash, peer}) {
		flows = append(flows, w.flow)
	}
	for _, in := range f.s.clientConns.all(peer) {
		flows = append(flows, in.flow)
	}
	return flows
}
