package gzipat

import (
	"encoding/binary"
	"errors"
	"sort"
)

// A Map says which range of a gzip file a read needs. It has no windows, so it is small enough to be sent in advance.
type Map struct {
	// Points are checkpoints whose windows are kept elsewhere. The first is at offset 0, and needs none.
	Points Checkpoints
	// Ends has, for each aligned offset after 0, how much of the file yields all data before it. It may be empty.
	Ends []int64
}

// lookahead is more than a decompressor reads beyond the bits that it needs, in bytes.
const lookahead = 16

var errBadMap = errors.New("not a valid map of a gzip file")

// Before returns the index of the last checkpoint at or before the uncompressed offset off, or -1.
func (c Checkpoints) Before(off int64) int {
	return sort.Search(len(c), func(i int) bool { return c[i].Out > off }) - 1
}

// End returns how much of a file of the given size yields all data before the uncompressed offset off.
func (m Map) End(off, size int64) int64 {
	if i := (off - 1) / alignment; i < int64(len(m.Ends)) {
		return min(m.Ends[i]+lookahead, size)
	}
	if i := m.Points.Before(off-1) + 1; i < len(m.Points) {
		return min(m.Points[i].In+lookahead, size)
	}
	return size
}

// Encode returns m as unsigned varints: the number of points; Out, In, Bit and Length of each; and then Ends. Each
// offset is the distance from the previous one of its kind.
func (m Map) Encode() []byte {
	b := binary.AppendUvarint(nil, uint64(len(m.Points)))
	var last Checkpoint
	for _, p := range m.Points {
		for _, n := range []int64{p.Out - last.Out, p.In - last.In, int64(p.Bit), int64(p.Length)} {
			b = binary.AppendUvarint(b, uint64(n))
		}
		last = p
	}
	var lastEnd int64
	for _, end := range m.Ends {
		b, lastEnd = binary.AppendUvarint(b, uint64(end-lastEnd)), end
	}
	return b
}

// DecodeMap parses the map of a file of the given size, which unpacks to unpacked bytes. All offsets in the result are
// in order and in range, but only a read can show whether they are true.
func DecodeMap(b []byte, size, unpacked int64) (m Map, err error) {
	next := func(most int64) int64 {
		v, n := binary.Uvarint(b)
		if n <= 0 || v > uint64(most) {
			err = errBadMap
			return 0
		}
		b = b[n:]
		return int64(v)
	}
	var p Checkpoint
	for count := next(unpacked/alignment + 1); count > 0 && err == nil; count-- {
		p.Out += next(unpacked - p.Out)
		p.In += next(size - p.In)
		p.Bit = uint8(next(7))
		p.Length = int(next(min(WindowSize, p.Out)))
		m.Points = append(m.Points, p)
	}
	for end := int64(0); len(b) > 0 && err == nil && int64(len(m.Ends)) < unpacked/alignment; {
		end += next(size - end)
		m.Ends = append(m.Ends, end)
	}
	if err != nil || len(b) > 0 || len(m.Points) == 0 || m.Points[0].Out != 0 {
		return Map{}, errBadMap
	}
	return m, nil
}
