package reconcile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// After reconciliation has found the logs that are longer on a peer, their entries are pulled in parts. One request
// covers many logs.

const (
	// MaxWants is the maximum number of logs in one Pull request.
	MaxWants = 64
	// MaxPull is the maximum number of entry bytes that a Pull may request. The response's last entry may exceed it.
	MaxPull = 1 << 20
	// MaxPullAnswer is the maximum size of a response to a Pull, in bytes.
	MaxPullAnswer = 2 << 20

	maxWant   = 32 + 2*6
	maxGrowth = 64 // most hashes in a consistency proof; a log of maxSize entries needs 41
)

var (
	// ErrBadPull means that a request for entries is malformed.
	ErrBadPull = errors.New("malformed request for entries")
	// ErrBadParts means that a response to a request for entries is malformed.
	ErrBadParts = errors.New("malformed response with entries")
)

// Pull is a request for entries from one or more logs.
type Pull struct {
	MaxBytes int // limit on the entry bytes in the response, 1 to MaxPull
	Wants    []Want
}

// Want selects the entries of one log in a Pull.
type Want struct {
	Author ledger.AuthorID
	From   uint64 // index of the first entry
	Size   uint64 // log size to prove the entries against; 0 means the peer's current size
}

// Part is the response to a Want: as many consecutive entries as fit, starting at Want.From.
type Part struct {
	Size       uint64 // log size that Leaves are proven against; 0 if the log is unknown or too short
	Leaves     [][]byte
	Growth     []tlog.Hash // consistency proof from the end of Leaves to Size; empty if they are equal
	Checkpoint []byte      // signed checkpoint at Size; omitted if Want.Size was set
}

// Encode returns the request in the wire format described in the package comment.
func (p Pull) Encode() ([]byte, error) {
	if len(p.Wants) == 0 || len(p.Wants) > MaxWants || p.MaxBytes < 1 || p.MaxBytes > MaxPull {
		return nil, fmt.Errorf("%w: %d logs, %d bytes", ErrBadPull, len(p.Wants), p.MaxBytes)
	}
	b := make([]byte, 1, 8+len(p.Wants)*maxWant)
	b[0] = version
	b = binary.AppendUvarint(b, uint64(p.MaxBytes))
	for _, w := range p.Wants {
		id, err := idOf(w.Author)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrBadPull, err)
		}
		if w.From > maxSize || w.Size > maxSize || (w.Size > 0 && w.From >= w.Size) {
			return nil, fmt.Errorf("%w: entries from %d of %d", ErrBadPull, w.From, w.Size)
		}
		b = append(b, id[:]...)
		b = binary.AppendUvarint(b, w.From)
		b = binary.AppendUvarint(b, w.Size)
	}
	return b, nil
}

// DecodePull parses a request. It accepts only the exact output of [Pull.Encode].
func DecodePull(b []byte) (Pull, error) {
	var p Pull
	if len(b) > 8+MaxWants*maxWant {
		return p, fmt.Errorf("%w: %d bytes", ErrBadPull, len(b))
	}
	d := decoder{rest: b}
	d.version()
	if n := d.uvarint(); n <= MaxPull {
		p.MaxBytes = int(n)
	}
	for d.err == nil && len(d.rest) > 0 && len(p.Wants) <= MaxWants {
		var id [32]byte
		copy(id[:], d.bytes(len(id)))
		p.Wants = append(p.Wants, Want{Author: authorOf(id), From: d.uvarint(), Size: d.uvarint()})
	}
	if d.err != nil {
		return Pull{}, fmt.Errorf("%w: %w", ErrBadPull, d.err)
	}
	if again, err := p.Encode(); err != nil || !bytes.Equal(again, b) {
		return Pull{}, errors.Join(fmt.Errorf("%w: non-canonical encoding", ErrBadPull), err)
	}
	return p, nil
}

// EncodeParts encodes the response to a [Pull], a request for log entries, as described in the package comment. parts
// must have at most one element per requested log.
func EncodeParts(parts []Part) ([]byte, error) {
	if len(parts) == 0 || len(parts) > MaxWants {
		return nil, fmt.Errorf("%w: %d parts", ErrBadParts, len(parts))
	}
	b := append(make([]byte, 0, maxEncodedSize(parts)), version)
	for _, p := range parts {
		if p.Size > maxSize || len(p.Growth) > maxGrowth || len(p.Checkpoint) > ledger.MaxNote {
			return nil, fmt.Errorf("%w: a part of a log of %d entries", ErrBadParts, p.Size)
		}
		b = binary.AppendUvarint(b, p.Size)
		if p.Size == 0 {
			if len(p.Leaves)+len(p.Growth)+len(p.Checkpoint) > 0 {
				return nil, fmt.Errorf("%w: data for an empty log", ErrBadParts)
			}
			continue
		}
		b = binary.AppendUvarint(b, uint64(len(p.Leaves)))
		for _, leaf := range p.Leaves {
			if len(leaf) > ledger.MaxLeaf {
				return nil, fmt.Errorf("%w: entry of %d bytes", ErrBadParts, len(leaf))
			}
			b = append(binary.BigEndian.AppendUint16(b, uint16(len(leaf))), leaf...)
		}
		b = binary.AppendUvarint(b, uint64(len(p.Growth)))
		for _, h := range p.Growth {
			b = append(b, h[:]...)
		}
		b = append(binary.AppendUvarint(b, uint64(len(p.Checkpoint))), p.Checkpoint...)
	}
	if len(b) > MaxPullAnswer {
		return nil, fmt.Errorf("%w: %d bytes", ErrBadParts, len(b))
	}
	return b, nil
}

// maxEncodedSize returns an upper bound on the size of a valid response with parts.
func maxEncodedSize(parts []Part) int {
	n := 1
	for _, p := range parts {
		n += 4*binary.MaxVarintLen64 + len(p.Growth)*tlog.HashSize + len(p.Checkpoint)
		for _, leaf := range p.Leaves {
			n += 2 + len(leaf)
		}
	}
	return min(n, MaxPullAnswer)
}

// DecodeParts parses the exact output of EncodeParts and requires 1 to wanted parts. It does not verify their
// contents. The entries are copies, so retaining one does not retain b.
func DecodeParts(b []byte, wanted int) ([]Part, error) {
	if len(b) > MaxPullAnswer {
		return nil, fmt.Errorf("%w: %d bytes", ErrBadParts, len(b))
	}
	var parts []Part
	d := decoder{rest: b}
	d.version()
	for d.err == nil && len(d.rest) > 0 {
		if len(parts) == min(wanted, MaxWants) {
			d.fail("more than was asked")
			break
		}
		parts = append(parts, d.part())
	}
	if d.err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadParts, d.err)
	}
	if again, err := EncodeParts(parts); err != nil || !bytes.Equal(again, b) {
		return nil, errors.Join(fmt.Errorf("%w: non-canonical encoding", ErrBadParts), err)
	}
	return parts, nil
}

func (d *decoder) part() Part {
	p := Part{Size: d.uvarint()}
	if p.Size == 0 {
		return p
	}
	n := d.uvarint()
	if n > uint64(len(d.rest)/2) {
		d.fail("cut off")
		return p
	}
	for range n {
		length := d.bytes(2)
		if length == nil {
			return p
		}
		p.Leaves = append(p.Leaves, bytes.Clone(d.bytes(int(binary.BigEndian.Uint16(length)))))
	}
	if n = d.uvarint(); n > maxGrowth {
		d.fail("too many hashes")
		return p
	}
	for range n {
		var h tlog.Hash
		copy(h[:], d.bytes(len(h)))
		p.Growth = append(p.Growth, h)
	}
	if n = d.uvarint(); n > ledger.MaxNote {
		d.fail("long checkpoint")
		return p
	}
	if n > 0 {
		p.Checkpoint = bytes.Clone(d.bytes(int(n)))
	}
	return p
}

// EncodeGrowth encodes prefix, a log's root at some size, followed by the consistency proof (RFC 6962) to a larger
// size.
func EncodeGrowth(prefix tlog.Hash, growth []tlog.Hash) []byte {
	b := append(make([]byte, 0, tlog.HashSize*(1+len(growth))), prefix[:]...)
	for _, h := range growth {
		b = append(b, h[:]...)
	}
	return b
}

// DecodeGrowth reads what EncodeGrowth wrote.
func DecodeGrowth(b []byte) (prefix tlog.Hash, growth []tlog.Hash, err error) {
	if len(b)%tlog.HashSize != 0 || len(b) == 0 || len(b) > tlog.HashSize*(1+maxGrowth) {
		return prefix, nil, fmt.Errorf("%w: growth of %d bytes", ErrBadParts, len(b))
	}
	copy(prefix[:], b)
	for b = b[tlog.HashSize:]; len(b) > 0; b = b[tlog.HashSize:] {
		growth = append(growth, tlog.Hash(b[:tlog.HashSize]))
	}
	return prefix, growth, nil
}
