package index

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"strings"
)

// Shuffle makes the order of tied results depend on a secret. Otherwise ties sort by ref, which publishers can game by
// generating an ID that sorts early.
func (index *Index) Shuffle(secret []byte) {
	key := sha256.Sum256(secret)
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // unreachable: the key length is valid
	}
	index.ranks.Store(&rankCache{cipher: block})
}

// tiebreaker orders equally ranked search results by a keyed hash of their author or external repository, so that
// publishers cannot pick a name that sorts first. Authors whom the user trusts are exempt.
type tiebreaker struct {
	cipher cipher.Block
	mac    [aes.BlockSize]byte
	in     [aes.BlockSize]byte

	owner string // the author or external repository hashed last; the value field caches its hash
	value uint64
}

// key returns the number that orders the document id among equally ranked search results, lowest first. The high 32
// bits are a hash of the author or external repository in id. The low 32 bits are the next four bytes of id, so that
// sorting one author's documents rarely needs to read their full IDs.
func (s *tiebreaker) key(id []byte) uint64 {
	owner, rest := ownerOf(id)
	if string(owner) != s.owner {
		s.owner = string(owner)
		s.sum(s.owner)
		s.value = uint64(binary.BigEndian.Uint32(s.mac[:])) << 32
	}
	var next [4]byte
	copy(next[:], rest[:bytes.IndexByte(rest, ':')+1]) // tags have an order of their own
	return s.value | uint64(binary.BigEndian.Uint32(next[:]))
}

// ownerOf splits a document ID into its owner (an author, or a repository in another registry) and the rest.
func ownerOf(id []byte) (owner, rest []byte) {
	if ref, ok := bytes.CutPrefix(id, []byte("r/")); ok {
		owner, rest, _ = bytes.Cut(ref, []byte("/"))
		return owner, rest
	}
	n := max(bytes.LastIndexByte(id, ':'), 0)
	return id[:n], bytes.TrimPrefix(id[n:], []byte(":"))
}

// sum computes the keyed hash of owner into s.mac. It runs for every searchable document, so it uses AES, at a tenth
// of the cost of a hash function: it encrypts the last 16 characters of an author ID, or takes a length-prefixed
// CBC-MAC of a name.
func (s *tiebreaker) sum(owner string) {
	s.mac = [aes.BlockSize]byte{}
	if isAuthor := !strings.HasPrefix(owner, "s/") && len(owner) >= aes.BlockSize; isAuthor {
		copy(s.mac[:], owner[len(owner)-aes.BlockSize:])
		s.cipher.Encrypt(s.mac[:], s.mac[:])
		return
	}
	binary.BigEndian.PutUint64(s.mac[:], uint64(len(owner)))
	s.cipher.Encrypt(s.mac[:], s.mac[:])
	for len(owner) > 0 {
		n := copy(s.in[:], owner)
		for i := range n {
			s.mac[i] ^= s.in[i]
		}
		s.cipher.Encrypt(s.mac[:], s.mac[:])
		owner = owner[n:]
	}
}
