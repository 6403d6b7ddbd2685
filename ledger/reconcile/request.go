package reconcile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
)

const (
	version = 1

	// MaxRequest and MaxAnswer are the maximum sizes of a reconciliation request and response, in bytes.
	MaxRequest = 64 << 10
	MaxAnswer  = 1 << 20
)

// kind says how a reconciliation request summarizes the log heads in a range of author IDs: by one hash (fingerprint)
// for each of 1, 4 or 16 equal subranges, or by one hash (tag) for each head.
type kind uint8

const (
	oneFingerprint kind = iota
	fourFingerprints
	sixteenFingerprints
	tagList
)

// width returns log2 of the number of subranges (1, 4 or 16) into which k divides a range of author IDs.
func (k kind) width() uint8 { return 2 * uint8(k) }

// group is one element of a reconciliation request: a range of author IDs, and hashes of the sender's log heads in
// that range.
type group struct {
	span
	kind   kind
	hashes []shortHash // one per subrange; for kind tagList, one per log head, sorted
}

// request is a reconciliation request from the initiator.
type request struct {
	salt   salt
	groups []group
}

const (
	depthFlag   = 0x80
	manySkipped = 0x1f
)

func (r *request) encode() []byte {
	e := newEncoder(r.salt)
	for i := range r.groups {
		e.add(&r.groups[i])
	}
	return e.frame
}

// encoder builds a reconciliation request, one range of author IDs at a time. Ranges must be added in ascending order.
type encoder struct {
	frame []byte
	depth uint8 // prefix length in bits of the last ID range written; initially 0
	last  *span
}

func newEncoder(s salt) *encoder {
	frame := append(make([]byte, 0, 1024), version)
	return &encoder{frame: append(frame, s[:]...)}
}

// add appends g to the request and returns true, or returns false if the request would then exceed MaxRequest bytes.
func (e *encoder) add(g *group) bool {
	skipped := g.prefix
	if e.last != nil {
		skipped -= e.last.from(g.depth)
	}
	header := byte(g.kind)<<5 | byte(min(skipped, manySkipped))
	b := e.frame
	if g.depth != e.depth {
		b = append(b, header|depthFlag, g.depth)
	} else {
		b = append(b, header)
	}
	if skipped >= manySkipped {
		b = binary.AppendUvarint(b, skipped-manySkipped)
	}
	if g.kind == tagList {
		b = binary.AppendUvarint(b, uint64(len(g.hashes)))
	}
	for _, s := range g.hashes {
		b = append(b, s[:]...)
	}
	if len(b) > MaxRequest {
		return false
	}
	e.frame, e.depth, e.last = b, g.depth, &g.span
	return true
}

// decodeRequest parses a request and rejects non-canonical encodings.
func decodeRequest(b []byte) (*request, error) {
	if len(b) > MaxRequest {
		return nil, fmt.Errorf("%w: %d bytes", ErrBadRequest, len(b))
	}
	r := &request{}
	d := decoder{rest: b}
	d.version()
	copy(r.salt[:], d.bytes(len(r.salt)))
	depth, last := uint8(0), (*span)(nil)
	for d.err == nil && len(d.rest) > 0 {
		g := d.group(depth, last)
		r.groups = append(r.groups, g)
		depth, last = g.depth, &g.span
	}
	if d.err == nil && len(r.groups) == 0 {
		d.fail("no groups")
	}
	if d.err == nil && !bytes.Equal(r.encode(), b) {
		d.fail("not the shortest form")
	}
	if d.err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadRequest, d.err)
	}
	return r, nil
}

// group reads the next author ID range of a reconciliation request, with its hashes. last is the previous range and
// depth is its prefix length in bits. They are nil and 0 for the first range.
func (d *decoder) group(depth uint8, last *span) group {
	header := d.byte()
	g := group{kind: kind(header >> 5 & 3), span: span{depth: depth}}
	if header&depthFlag != 0 {
		g.depth = d.byte()
	}
	if g.depth > maxDepth || (g.kind != tagList && g.depth+g.kind.width() > maxDepth) {
		d.fail("too deep")
		return g
	}
	skipped := uint64(header & 0x1f)
	if skipped == manySkipped {
		skipped += min(d.uvarint(), 1<<maxDepth)
	}
	first := uint64(0)
	if last != nil {
		first = last.from(g.depth)
	}
	g.prefix = first + skipped
	if g.prefix >= 1<<g.depth {
		d.fail("a range beyond the last")
		return g
	}
	n := uint64(1) << g.kind.width()
	if g.kind == tagList {
		n = d.uvarint()
	}
	g.hashes = d.shortHashes(n)
	if g.kind == tagList && !slices.IsSortedFunc(g.hashes, ascending) {
		d.fail("tags out of order")
	}
	return g
}

// ascending is a comparison function with which slices.IsSortedFunc accepts only strictly ascending hashes, without
// duplicates.
func ascending(a, b shortHash) int {
	if c := compare(a, b); c != 0 {
		return c
	}
	return -1
}

func compare(a, b shortHash) int { return bytes.Compare(a[:], b[:]) }

// decoder reads a binary frame. After the first error, all reads return zero values.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) fail(why string) {
	if d.err == nil {
		d.err = fmt.Errorf("%s, %d bytes before the end", why, len(d.rest))
	}
}

// bytes returns the next n bytes, or nil on error.
func (d *decoder) bytes(n int) []byte {
	if d.err != nil || n > len(d.rest) {
		d.fail("cut off")
		return nil
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) byte() byte {
	if b := d.bytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) version() {
	if v := d.byte(); d.err == nil && v != version {
		d.fail("of another version")
	}
}

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.rest)
	if d.err != nil || n <= 0 {
		d.fail("not a number")
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

func (d *decoder) shortHashes(n uint64) []shortHash {
	if n > uint64(len(d.rest)/shortHashLen) {
		d.fail("cut off")
		return nil
	}
	out := make([]shortHash, n)
	for i := range out {
		copy(out[i][:], d.bytes(shortHashLen))
	}
	return out
}
