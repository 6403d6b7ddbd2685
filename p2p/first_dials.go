package p2p

import "sync/atomic"

// firstDials tracks the dials with which a node finds its first peers. Retries do not count, because a node with a
// dead bootstrap peer repeats them for as long as it runs.
type firstDials struct {
	triedKnown     atomic.Bool  // the bootstrap and remembered peers have been dialled once
	triedJoinAddrs atomic.Bool  // so have the bootstrap addresses without a peer ID
	discovered     atomic.Int32 // running dials of neighbours, and of the first results from the BitTorrent DHT
}

// beginDiscovered counts the dial of a discovered peer, until end is called.
func (d *firstDials) beginDiscovered() (end func()) {
	d.discovered.Add(1)
	return func() { d.discovered.Add(-1) }
}

// IsDialling reports whether the node is dialling a peer that it has discovered, or has yet to finish its first attempt
// to reach the bootstrap and remembered peers. A lookup that has found nobody to dial does not count.
func (h *Host) IsDialling() bool {
	d := &h.firstDials
	awaitsKnown := !d.triedKnown.Load() && h.knowsPeers()
	awaitsJoinAddrs := !d.triedJoinAddrs.Load() && len(h.joinAddrs()) > 0
	return awaitsKnown || awaitsJoinAddrs || d.discovered.Load() > 0
}
