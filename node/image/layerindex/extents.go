package layerindex

import (
	"archive/tar"
	"cmp"
	"slices"
)

// An Extent is the place of a file's content in the tar, the bytes [From, To).
type Extent struct{ From, To int64 }

// LargeFiles returns the extents of the regular files with at least size bytes, in order.
func (t *Tree) LargeFiles(size int64) (all []Extent) {
	for todo := []*file{t.root}; len(todo) > 0; {
		f := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if f.kind == tar.TypeReg && int64(f.size) >= size {
			all = append(all, Extent{int64(f.offset), int64(f.offset + f.size)})
		}
		for _, child := range f.children {
			todo = append(todo, child)
		}
	}
	slices.SortFunc(all, func(a, b Extent) int { return cmp.Compare(a.From, b.From) })
	return slices.Compact(all) // hard links share one
}
