package lazypull

import (
	"sort"

	"github.com/dockchains/dockchain/node/image/layerindex"
)

const (
	// maxReadAhead limits what one read causes to be fetched ahead in each direction, in bytes.
	maxReadAhead = 8 << 20
	// Each recent miss within nearBytes of a read adds reachStep to what is fetched on both of its sides, up to maxReach.
	nearBytes, reachStep, maxReach = 4 << 20, 512 << 10, 2 << 20
	recentMisses                   = 64
)

// A readAhead guesses the pieces of a layer that a container needs next from its misses, the reads that had to wait. It
// is not safe for concurrent use.
//
// Each miss costs a round trip, in which the link could carry several pieces. Programs touch a large file all over, or
// read many small ones of one directory. So the more misses lie close together, the more is fetched around them.
type readAhead struct {
	pieceLength int64
	pieces      int
	files       []layerindex.Extent // those that can fill a piece

	misses []int // oldest first
	window int   // in pieces; grows with sequential misses
}

// after records a miss of piece, and returns the pieces to fetch, the nearest first.
func (r *readAhead) after(piece int) (ahead []int) {
	file, near := r.fileAt(piece), int64(0)
	for _, miss := range r.misses {
		if max(piece-miss, miss-piece) <= r.piecesIn(nearBytes) && r.fileAt(miss) == file {
			near++
		}
	}
	if n := len(r.misses); n > 0 && piece > r.misses[n-1] && piece <= r.misses[n-1]+r.window+1 {
		r.window = min(2*r.window+1, max(r.piecesIn(maxReadAhead), 1))
	} else {
		r.window = 0
	}
	r.misses = append(r.misses[max(0, len(r.misses)+1-recentMisses):], piece)

	from, to := 0, r.pieces-1
	if file >= 0 { // a large file says much about itself, and nothing about its neighbours
		from, to, near = r.piecesIn(r.files[file].From), r.piecesIn(r.files[file].To-1), near+2
		r.window = min(r.window, to-piece)
	} else {
		near-- // two misses may be the ends of one file
	}
	reach := r.piecesIn(min(near*reachStep, maxReach))
	for distance := 1; distance <= max(reach, r.window); distance++ {
		if piece+distance <= to {
			ahead = append(ahead, piece+distance)
		}
		if piece-distance >= from && distance <= reach {
			ahead = append(ahead, piece-distance)
		}
	}
	return ahead
}

func (r *readAhead) piecesIn(bytes int64) int { return int(bytes / r.pieceLength) }

// fileAt returns the index of the file that fills all of piece, or -1.
func (r *readAhead) fileAt(piece int) int {
	from := int64(piece) * r.pieceLength
	i := sort.Search(len(r.files), func(i int) bool { return r.files[i].From > from }) - 1
	if i < 0 || r.files[i].To < from+r.pieceLength {
		return -1
	}
	return i
}
