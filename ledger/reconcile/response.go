package reconcile

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// outcome is the type of a result in a reconciliation response.
type outcome uint8

const (
	differing   outcome = iota // the result is a bit mask of which of 1 or 4 range hashes differ
	differing16                // the result is a bit mask of which of 16 range hashes differ
	listed                     // carries the log heads that the peer lacks, or all in a small range
	tooMany                    // the missing heads do not fit into the response
)

// result is the reply for one author ID range of a reconciliation request. It says which subranges differ, lists log
// heads, or says that there are too many to list.
type result struct {
	outcome outcome
	mask    uint16 // bit i is set if the two nodes' hashes of subrange i differ
	heads   []item // log heads sent to the peer; set only if the outcome is "listed"
	count   uint64 // if outcome is tooMany, the number of log heads in the author ID range; at least 1
}

const (
	maxHead       = 32 + 6 + 32 // maximum bytes in an encoded log head: author ID, log size, root hash
	maxResultHead = 1 + binary.MaxVarintLen64
)

func appendResult(b []byte, r *result) []byte {
	switch r.outcome {
	case differing:
		return append(b, byte(r.mask))
	case differing16:
		return binary.BigEndian.AppendUint16(append(b, 0x10), r.mask)
	case tooMany:
		return binary.AppendUvarint(append(b, 0x30), r.count)
	}
	b = binary.AppendUvarint(append(b, 0x20), uint64(len(r.heads)))
	for i := range r.heads {
		it := &r.heads[i]
		b = append(b, it.id[:]...)
		b = binary.AppendUvarint(b, it.size)
		b = append(b, it.root[:]...)
	}
	return b
}

func encodeResponse(results []result) []byte {
	b := []byte{version}
	for i := range results {
		b = appendResult(b, &results[i])
	}
	return b
}

// decodeResponse parses a response of at most limit results and rejects non-canonical encodings. The caller checks
// that they match the request.
func decodeResponse(b []byte, limit int) ([]result, error) {
	if len(b) > MaxAnswer {
		return nil, fmt.Errorf("%w: %d bytes", ErrBadAnswer, len(b))
	}
	var results []result
	d := decoder{rest: b}
	d.version()
	for d.err == nil && len(d.rest) > 0 {
		if len(results) == limit {
			d.fail("more than was asked")
			break
		}
		results = append(results, d.result())
	}
	if d.err == nil && len(results) == 0 {
		d.fail("no results")
	}
	if d.err == nil && !bytes.Equal(encodeResponse(results), b) {
		d.fail("not the shortest form")
	}
	if d.err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadAnswer, d.err)
	}
	return results, nil
}

func (d *decoder) result() result {
	switch header := d.byte(); {
	case header <= 0xf:
		return result{outcome: differing, mask: uint16(header)}
	case header == 0x10:
		r := result{outcome: differing16}
		if m := d.bytes(2); m != nil {
			r.mask = binary.BigEndian.Uint16(m)
		}
		return r
	case header == 0x20:
		return result{outcome: listed, heads: d.heads()}
	case header == 0x30:
		r := result{outcome: tooMany, count: d.uvarint()}
		if r.count == 0 {
			d.fail("an empty range is reported as too large")
		}
		return r
	}
	d.fail("no such result")
	return result{}
}

func (d *decoder) heads() []item {
	n := d.uvarint()
	if n > uint64(len(d.rest)/(32+1+32)) {
		d.fail("cut off")
		return nil
	}
	out := make([]item, n)
	for i := range out {
		it := &out[i]
		copy(it.id[:], d.bytes(32))
		it.size = d.uvarint()
		copy(it.root[:], d.bytes(32))
		if it.size == 0 || it.size > maxSize {
			d.fail("invalid log size")
		}
		if i > 0 && bytes.Compare(out[i-1].id[:], it.id[:]) >= 0 {
			d.fail("heads out of order")
		}
	}
	return out
}
