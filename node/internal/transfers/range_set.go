package transfers

import (
	"github.com/dockchains/dockchain/node/internal/blobfetch"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// maxRanges limits a rangeSet. Beyond it, its first two ranges are joined.
const maxRanges = 64

// A rangeSet is a set of byte ranges in bounded space.
type rangeSet blobfetch.Set

// add adds e, and returns how many of its bytes are new.
func (s *rangeSet) add(e swarm.Extent) (added int64) {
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
