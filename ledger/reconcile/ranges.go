package reconcile

import "encoding/binary"

// maxDepth is the length in bits of the longest prefix that can define a range of author IDs. It leaves room for a
// subrange's prefix in 64 bits. In practice no IDs share that many bits.
const maxDepth = 60

// span is a range of author IDs: all IDs whose first depth bits equal prefix.
type span struct {
	depth  uint8 // length of the ID prefix in bits, at most maxDepth
	prefix uint64
}

func (s span) has(id *[32]byte) bool { return prefixOf(id, s.depth) == s.prefix }

// child returns the i-th of the 1<<width equal subranges of s.
func (s span) child(width, i uint8) span {
	return span{s.depth + width, s.prefix<<width | uint64(i)}
}

// from returns the smallest ID prefix of depth bits whose IDs all sort after the range s, or 1<<depth if there is
// none.
func (s span) from(depth uint8) uint64 {
	end := s.prefix + 1
	if depth >= s.depth {
		return end << (depth - s.depth)
	}
	up := s.depth - depth
	return (end + 1<<up - 1) >> up
}

func prefixOf(id *[32]byte, depth uint8) uint64 {
	return binary.BigEndian.Uint64(id[:8]) >> (64 - depth) // at depth 0, shifting by 64 yields 0
}
