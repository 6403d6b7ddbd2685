package index

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"strings"
)

// Shuffle has equal answers come in an order that depends on a secret, and not on ids or names,
// which people can choose: a few tries give an id that comes before most. Without a secret they
// are in the order of their refs.
func (index *Index) Shuffle(secret []byte) {
	key := sha256.Sum256(secret)
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // of a key of another length alone
	}
	index.ranks.Store(&rankCache{cipher: block})
}

// tiebreaker sorts equal answers by whose they are, as only this node can. What is of whom the user
// prefers stays together; see best.add.
type tiebreaker struct {
	cipher cipher.Block
	mac    [aes.BlockSize]byte
	in     [aes.BlockSize]byte

	owner string // of the document before, which often has the same
	value uint64
}

// key is by what a document comes before others, the lower the earlier: half of it is by the owner, and
// half are the next four bytes of its id, which spare those who sort many documents of one owner most
// looks into the files.
func (s *tiebreaker) key(id []byte) uint64 {
	owner, rest := ownerOf(id)
	if string(owner) != s.owner {
		s.owner = string(owner)
		s.sum(s.owner)
		s.value = uint64(binary.BigEndian.Uint32(s.mac[:])) << 32
	}
	var next [4]byte
	copy(next[:], rest)
	return s.value | uint64(binary.BigEndian.Uint32(next[:]))
}

// ownerOf is whose a document is by its id: an author's, or of a repository elsewhere.
func ownerOf(id []byte) (owner, rest []byte) {
	if ref, ok := bytes.CutPrefix(id, []byte("r/")); ok {
		owner, rest, _ = bytes.Cut(ref, []byte("/"))
		return owner, rest
	}
	n := max(bytes.LastIndexByte(id, ':'), 0)
	return id[:n], bytes.TrimPrefix(id[n:], []byte(":"))
}

// sum is made for every document that a search can find, and a tenth of what a hash would cost: of an
// author's id it is its last 16 characters, encrypted, and of a name a CBC-MAC after its length, so
// that no name is the beginning of another.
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
