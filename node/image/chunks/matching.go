package chunks

import (
	"cmp"
	"slices"
)

// sketchSize is the maximum number of hashes in a Sketch.
const sketchSize = 64

// A Sketch is a MinHash signature for comparing layers: the up to 64 smallest chunk hashes, in ascending order.
type Sketch []uint64

// Sketch returns the layer's MinHash signature.
func (l List) Sketch() Sketch {
	s := make(Sketch, 0, sketchSize+1)
	for _, c := range l {
		if len(s) == sketchSize && c.Hash >= s[sketchSize-1] {
			continue
		}
		if at, known := slices.BinarySearch(s, c.Hash); !known {
			s = slices.Insert(s, at, c.Hash)
			s = s[:min(len(s), sketchSize)]
		}
	}
	return s
}

// Like returns the number of hashes that s and other have in common, at most 64.
func (s Sketch) Like(other Sketch) (n int) {
	for _, h := range s {
		if _, ok := slices.BinarySearch(other, h); ok {
			n++
		}
	}
	return n
}

// A Copy is a chunk to copy from offset From in an old layer to offset To in the wanted layer.
type Copy struct {
	Chunk
	From, To int64
	index    int
}

// Wanted tracks which chunks of a layer to be downloaded have been found locally.
type Wanted struct {
	list   List
	starts []int64
	order  []int32 // indexes of the layer's chunks, sorted by hash and length for binary search
	found  []bool
	left   int64
}

// NewWanted returns a Wanted with all chunks of list missing.
func NewWanted(list List) *Wanted {
	w := &Wanted{list: list, starts: make([]int64, len(list)), order: make([]int32, len(list)), found: make([]bool, len(list))}
	for i, c := range list {
		w.starts[i], w.order[i] = w.left, int32(i)
		w.left += int64(c.Len)
	}
	slices.SortFunc(w.order, func(a, b int32) int { return compare(list[a], list[b]) })
	return w
}

func compare(a, b Chunk) int { return cmp.Or(cmp.Compare(a.Hash, b.Hash), cmp.Compare(a.Len, b.Len)) }

// Left returns how many bytes of the layer being downloaded have not yet been found locally.
func (w *Wanted) Left() int64 { return w.left }

// Find marks the missing chunks that old contains as found and returns the copies to make, in old's order.
func (w *Wanted) Find(old List) (all []Copy) {
	from := int64(0)
	for _, c := range old {
		at, ok := slices.BinarySearchFunc(w.order, c, func(i int32, c Chunk) int { return compare(w.list[i], c) })
		for ; ok && at < len(w.order) && w.list[w.order[at]] == c; at++ {
			i := int(w.order[at])
			if w.found[i] {
				continue
			}
			w.found[i] = true
			w.left -= int64(c.Len)
			all = append(all, Copy{Chunk: c, From: from, To: w.starts[i], index: i})
		}
		from += int64(c.Len)
	}
	return all
}

// Keep marks as found each missing chunk that the partial download already contains. isHere reports whether chunk c is
// at the byte offset at in that download.
func (w *Wanted) Keep(isHere func(at int64, c Chunk) bool) {
	for i, c := range w.list {
		if !w.found[i] && isHere(w.starts[i], c) {
			w.found[i] = true
			w.left -= int64(c.Len)
		}
	}
}

// Lacks marks the chunk c as still to be downloaded, after copying it from a local layer failed.
func (w *Wanted) Lacks(c Copy) {
	if w.found[c.index] {
		w.found[c.index] = false
		w.left += int64(c.Len)
	}
}

// A Run is the byte range [From, To) of a layer that is being downloaded.
type Run struct{ From, To int64 }

// Missing returns the layer's byte ranges that were not found locally and must be downloaded, in order.
func (w *Wanted) Missing() (runs []Run) {
	for i, c := range w.list {
		if w.found[i] {
			continue
		}
		from, to := w.starts[i], w.starts[i]+int64(c.Len)
		if last := len(runs) - 1; last >= 0 && runs[last].To == from {
			runs[last].To = to
			continue
		}
		runs = append(runs, Run{from, to})
	}
	return runs
}
