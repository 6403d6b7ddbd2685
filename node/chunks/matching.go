package chunks

import (
	"cmp"
	"slices"
)

// sketchSize is how many hashes tell how like two layers are.
const sketchSize = 64

// A Sketch has the smallest hashes of a layer in ascending order, at most 64.
type Sketch []uint64

// Sketch is that of the layer.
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

// Like is how many of its hashes another one has too: 64 of 64 of the same layer.
func (s Sketch) Like(other Sketch) (n int) {
	for _, h := range s {
		if _, ok := slices.BinarySearch(other, h); ok {
			n++
		}
	}
	return n
}

// A Copy is a chunk that an old layer has at From, and the wanted one at To.
type Copy struct {
	Chunk
	From, To int64
	index    int
}

// Wanted is a layer that is to come. It knows of which chunks it was told where they are.
type Wanted struct {
	list   List
	starts []int64
	order  []int32 // indexes of the list by hash and length
	found  []bool
	left   int64
}

// NewWanted begins with nothing found.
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

// Left is how many bytes were not found yet.
func (w *Wanted) Left() int64 { return w.left }

// Find tells what an old layer has of what was not found yet, in the order in which it has it.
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

// Keep asks of each chunk that was not found whether it is where it belongs already.
func (w *Wanted) Keep(isHere func(at int64, c Chunk) bool) {
	for i, c := range w.list {
		if !w.found[i] && isHere(w.starts[i], c) {
			w.found[i] = true
			w.left -= int64(c.Len)
		}
	}
}

// Lacks takes back that a chunk was found: it could not be copied.
func (w *Wanted) Lacks(c Copy) {
	if w.found[c.index] {
		w.found[c.index] = false
		w.left += int64(c.Len)
	}
}

// A Run is bytes of the wanted layer, from From on and before To.
type Run struct{ From, To int64 }

// Missing are the runs that were not found, in order.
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
