package transfers

import "github.com/dockchains/dockchain/p2p/swarm"

// SmallGap is the distance, in bytes, below which two missing ranges are merged. Downloading the bytes between them
// again is cheaper than another request.
const SmallGap = 1 << 20

// Gaps returns the ranges of [0, size) that have does not cover. It merges ranges that are less than SmallGap apart.
func Gaps(have []swarm.Extent, size int64) (out []swarm.Extent) {
	at := int64(0)
	add := func(to int64) {
		if to <= at {
			return
		}
		if n := len(out); n > 0 && at-out[n-1].To < SmallGap {
			out[n-1].To = to
			return
		}
		out = append(out, swarm.Extent{From: at, To: to})
	}
	for _, e := range have {
		add(e.From)
		at = max(at, e.To)
	}
	add(size)
	return out
}
