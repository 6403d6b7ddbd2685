package reconcile

import (
	"bytes"
	"crypto/sha512"
	"encoding/base32"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

var (
	// ErrBadHead means that a Head has an invalid author ID or size.
	ErrBadHead = errors.New("not a head of a log")
	// ErrBadRequest means that a reconciliation request is malformed.
	ErrBadRequest = errors.New("malformed reconciliation request")
	// ErrBadAnswer means that the peer's response is malformed or does not match the request.
	ErrBadAnswer = errors.New("malformed reconciliation answer")
	// ErrTooMuch means that a session exceeded its round or memory limit. The heads returned so far are still usable.
	ErrTooMuch = errors.New("reconciliation takes more than is allowed")
)

// maxSize is the maximum number of entries in a log, as in package ledger.
const maxSize = 1 << 40

// Head is the current size and Merkle root of an author's log.
type Head struct {
	Author ledger.AuthorID
	Size   uint64 // number of entries in the log, at least 1
	Root   tlog.Hash
}

// item is the compact form of a Head, used in the index and on the wire.
type item struct {
	id   [32]byte // the SHA-256 hash that the author's ID encodes
	size uint64
	root tlog.Hash
}

// idPrefix is the CIDv1 header of an author ID: version 1, raw codec, 32-byte sha2-256.
var idPrefix = []byte{0x01, 0x55, 0x12, 0x20}

var base32Lower = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

func authorOf(id [32]byte) ledger.AuthorID {
	return ledger.AuthorID("b" + base32Lower.EncodeToString(append(idPrefix[:len(idPrefix):len(idPrefix)], id[:]...)))
}

func idOf(author ledger.AuthorID) (id [32]byte, err error) {
	if len(author) != 59 || author[0] != 'b' {
		return id, fmt.Errorf("%w: %w", ErrBadHead, ledger.ErrBadAuthor)
	}
	b, err := base32Lower.DecodeString(string(author[1:]))
	if err != nil || !bytes.HasPrefix(b, idPrefix) || len(b) != len(idPrefix)+len(id) {
		return id, fmt.Errorf("%w: %w", ErrBadHead, ledger.ErrBadAuthor)
	}
	copy(id[:], b[len(idPrefix):])
	if authorOf(id) != author { // line breaks, or padding bits that are not zero
		return id, fmt.Errorf("%w: %w", ErrBadHead, ledger.ErrBadAuthor)
	}
	return id, nil
}

func itemOf(h Head) (item, error) {
	id, err := idOf(h.Author)
	if err != nil {
		return item{}, err
	}
	if h.Size == 0 || h.Size > maxSize {
		return item{}, fmt.Errorf("%w: %d entries", ErrBadHead, h.Size)
	}
	return item{id, h.Size, h.Root}, nil
}

func (it *item) head() Head { return Head{authorOf(it.id), it.size, it.root} }

// hash returns the SHA-512 of this log head. Nodes compare a whole range of heads by the sum of these hashes.
func (it *item) hash() [64]byte {
	var b [72]byte
	copy(b[:], it.id[:])
	binary.BigEndian.PutUint64(b[32:], it.size)
	copy(b[40:], it.root[:])
	return sha512.Sum512(b[:])
}
