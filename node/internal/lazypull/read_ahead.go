package lazypull

import (
	"sort"

	"github.com/dockchains/dockchain/internal/layerindex"
)

// maxReadAhead limits what one read causes to be fetched ahead, in bytes.
const maxReadAhead = 8 << 20

// A readAhead guesses the pieces of a layer that a container needs next, from those that it had to wait for. It is not
// safe for concurrent use.
//
// Programs map large files, and touch them all over. Each piece then costs a round trip, in which the link could carry
// several. Small files are fetched ahead only while they are read in the order of the tar.
type readAhead struct {
	pieceLength int64
	pieces      int
	files       []layerindex.Extent // those that can fill a piece

	misses map[int]int // the reads that had to wait, by index in files
	next   int         // the piece after the last read's
	window int         // in pieces; grows with sequential reads
}

// after records a read of piece, and returns the pieces to fetch, the most urgent first.
func (r *readAhead) after(piece int) (ahead []int) {
	limit := max(int(maxReadAhead/r.pieceLength), 1)
	if r.next > 0 && piece >= r.next && piece <= r.next+r.window {
		r.window = min(2*r.window+1, limit)
	} else {
		r.window = 0
	}
	r.next = piece + 1

	first, last := piece, piece+r.window/4*4 // none for the two ends of a small file
	if i := r.fileAt(piece); i >= 0 {
		if r.misses == nil {
			r.misses = map[int]int{}
		}
		r.misses[i]++
		from, to := int(r.files[i].From/r.pieceLength), int((r.files[i].To-1)/r.pieceLength)
		// The more of a file is read, the more likely the rest is too.
		reach := min(2+densityGain*r.misses[i]/(to-from+1), limit/2)
		first, last = max(piece-reach, from), min(piece+max(reach, r.window), to)
		if r.next+r.window > to {
			r.window = 0 // reading a file to its end says nothing about the next
		}
	}
	last = min(last, r.pieces-1)
	for distance := 1; piece+distance <= last || piece-distance >= first; distance++ {
		if piece+distance <= last {
			ahead = append(ahead, piece+distance)
		}
		if piece-distance >= first {
			ahead = append(ahead, piece-distance)
		}
	}
	return ahead
}

// densityGain turns the share of a file's pieces that were read into the pieces to fetch on each side of a read.
const densityGain = 32

// fileAt returns the index of the file that fills all of piece, or -1.
func (r *readAhead) fileAt(piece int) int {
	from := int64(piece) * r.pieceLength
	i := sort.Search(len(r.files), func(i int) bool { return r.files[i].From > from }) - 1
	if i < 0 || r.files[i].To < from+r.pieceLength {
		return -1
	}
	return i
}
