package transfers

import (
	"slices"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// maxRanges limits a rangeSet. Beyond it, its first two ranges are joined.
const maxRanges = 64

// A rangeSet is a set of byte ranges in bounded space.
type rangeSet blobfetch.Set

// add adds e, and returns how many of its bytes are new.
func (s *rangeSet) add(e swarmdefs.Extent) (added int64) {
	all := blobfetch.Set(*s).With(blobfetch.Range(e))
	added = all.Len() - blobfetch.Set(*s).Len()
	if len(all) > maxRanges {
		all = all.With(blobfetch.Range{From: all[0].To, To: all[1].From})
	}
	*s = rangeSet(all)
	return added
}

// covers reports whether s has every byte of other.
func (s rangeSet) covers(other rangeSet) bool { return len(blobfetch.Set(s).Missing(other...)) == 0 }

// maxReadAhead limits the ranges of one reader that are downloaded at once.
const maxReadAhead = 8

// nextRanges returns what a reader at off reads next, given the ranges that it has announced. isPart means that those
// are less than the blob.
func nextRanges(expected blobfetch.Set, off, size int64) (next blobfetch.Set, isPart bool) {
	i := slices.IndexFunc(expected, func(r blobfetch.Range) bool { return r.Contains(off) })
	if i < 0 || expected.Len() >= size {
		return blobfetch.Set{{From: off, To: size}}, false
	}
	next = slices.Clone(expected[i:min(i+maxReadAhead, len(expected))])
	next[0].From = off
	return next, true
}
