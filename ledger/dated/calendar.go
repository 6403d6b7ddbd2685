package dated

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	//lint:ignore SA1019 old proofs have it
	"golang.org/x/crypto/ripemd160"
)

// Opcodes, tags and limits of the OpenTimestamps format. A timestamp is a tree that starts at a message. Each branch
// is either an operation followed by the tree of its result, or a zero byte followed by an attestation. 0xff precedes
// every branch but the last.
const (
	opAttest, opFork    = 0x00, 0xff
	opAppend, opPrepend = 0xf0, 0xf1
	opSHA256, opRIPEMD  = 0x08, 0x03

	bitcoinTag = "\x05\x88\x96\x0d\x73\xd7\x19\x01" // marks a Bitcoin attestation, whose payload is a block height
	pendingTag = "\x83\xdf\xe3\x0d\x2e\xf9\x0c\x8e" // marks a pending attestation; its payload, a calendar URL, is ignored

	maxOperations = 256
	maxValue      = 4096
)

// Path is the sequence of operations that leads from a message to one attestation in an OpenTimestamps proof.
type Path struct {
	Operations []byte // the encoded operations along this one branch of the proof
	Message    []byte // result of the operations
	IsPending  bool   // not yet in a block; if false, Message is a block's Merkle root
	Height     uint64 // block height according to the calendar; unverified
}

// Token encodes p as an OpenTimestamps proof that ends in a Bitcoin attestation. The before argument holds encoded
// operations to put in front of p.Operations.
func (p Path) Token(before []byte) []byte {
	height := binary.AppendUvarint(nil, p.Height)
	return slices.Concat(before, p.Operations, []byte{opAttest}, []byte(bitcoinTag), []byte{byte(len(height))}, height)
}

// ParsePaths parses an OpenTimestamps proof for message and returns a Path for each attestation of a known type.
func ParsePaths(timestamp, message []byte) ([]Path, error) {
	r := &pathReader{rest: timestamp}
	if len(timestamp) > MaxStamp {
		return nil, notDated("the timestamp has more than %d bytes", MaxStamp)
	}
	if r.tree(Path{Message: message}); r.err == nil && len(r.rest) > 0 {
		r.fail("has bytes after its end")
	}
	return r.paths, r.err
}

type pathReader struct {
	rest       []byte
	operations int
	paths      []Path
	err        error
}

func (r *pathReader) fail(why string) {
	if r.err == nil {
		r.rest, r.paths, r.err = nil, nil, notDated("the timestamp %s", why)
	}
}

func (r *pathReader) take(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.fail("is cut off")
		return make([]byte, 8)
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *pathReader) value() []byte {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 || n > maxValue {
		r.fail("is cut off, or has a value that is too long")
		return nil
	}
	r.take(uint64(size))
	return r.take(n)
}

func (r *pathReader) tree(at Path) {
	for isLast := false; !isLast && r.err == nil; {
		if isLast = !bytes.HasPrefix(r.rest, []byte{opFork}); !isLast {
			r.take(1)
		}
		r.branch(at)
	}
}

func (r *pathReader) branch(at Path) {
	if r.operations++; r.operations > maxOperations {
		r.fail("has too many operations")
	}
	began := r.rest
	switch op := r.take(1)[0]; {
	case r.err != nil:
		return
	case op == opAttest:
		r.attestation(at)
		return
	case op == opAppend:
		at.Message = slices.Concat(at.Message, r.value())
	case op == opPrepend:
		at.Message = slices.Concat(r.value(), at.Message)
	case op == opSHA256:
		sum := sha256.Sum256(at.Message)
		at.Message = sum[:]
	case op == opRIPEMD:
		h := ripemd160.New()
		h.Write(at.Message)
		at.Message = h.Sum(nil)
	default:
		r.fail("has an unknown operation")
	}
	if len(at.Message) > maxValue {
		r.fail("has a value that is too long")
	}
	at.Operations = slices.Concat(at.Operations, began[:len(began)-len(r.rest)])
	r.tree(at)
}

func (r *pathReader) attestation(at Path) {
	tag, payload := string(r.take(8)), r.value()
	height, size := binary.Uvarint(payload)
	switch {
	case r.err != nil:
	case tag == pendingTag:
		at.IsPending = true
		r.paths = append(r.paths, at)
	case tag == bitcoinTag && size > 0 && size == len(payload):
		at.Height = height
		r.paths = append(r.paths, at)
	}
}
