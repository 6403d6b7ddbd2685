package superseed

import (
	"slices"
	"time"
)

// A Fellow is another downloader of the torrent. It and this node request different pieces from the seeders.
type Fellow struct {
	s    *Share
	id   uint64
	has  bitset
	left bool
}

// Meet registers another downloader by its peer ID, so that some of the pieces are assigned to it.
func (s *Share) Meet(id string) *Fellow {
	f := &Fellow{s: s, id: hash(id), has: newBitset(s.shape.Pieces)}
	s.fellows = append(s.fellows, f)
	s.stale = true
	return f
}

// shares reports whether the downloader f still lacks pieces. Only such downloaders are assigned pieces to fetch from
// seeders.
func (f *Fellow) shares() bool { return f.has.len() < f.s.shape.Pieces }

// Has records that f announced a piece.
func (f *Fellow) Has(piece int) {
	if f.left || piece < 0 || piece >= f.s.shape.Pieces || f.has.has(piece) {
		return
	}
	f.has.add(piece)
	f.s.claims[piece]++
	if !f.shares() {
		f.s.stale = true
	}
}

// HasAll records that f announced all pieces.
func (f *Fellow) HasAll() {
	for p := range f.s.shape.Pieces {
		f.Has(p)
	}
}

// Leave removes the downloader f, so that its pieces are assigned to the remaining downloaders.
func (f *Fellow) Leave(now time.Time) {
	s := f.s
	i := slices.Index(s.fellows, f)
	if i < 0 {
		return
	}
	f.left = true
	s.fellows = slices.Delete(s.fellows, i, i+1)
	s.stale = true
	for p := range s.shape.Pieces {
		if f.has.has(p) {
			s.claims[p]--
		}
	}
	if len(s.fellows) == 0 {
		s.soloSince = now
	}
}
