// Package lanes hashes several messages at once, each from a state of its own.
//
// SHA-1 and SHA-256 go through a message step by step, and most of the processor waits.
// Messages do not wait for each other: sixteen of them fit side by side into the registers of
// AVX-512, and the instructions for SHA-256 take two in half as much time again as one. Where
// a processor has neither, messages are hashed one by one.
//
// A torrent has its pieces hashed apart from each other, which is what this is for.
package lanes

import (
	"crypto/sha1"
	"crypto/sha256"
	"encoding/binary"
	"hash"
)

// Width is how many messages are hashed at once at most. With fewer each costs more.
const Width = 16

const (
	blockSize = 64
	// chunkSize is how many bytes of each message are hashed without a pause, in which the
	// garbage collector may want something.
	chunkSize = 32 << 10
)

// A Lane is a message, or a part of one.
type Lane struct {
	State []byte // of the hash before Data, and afterwards that behind it: see StateOf
	Data  []byte // blocks of 64 bytes
}

// ways are the ways to hash several messages at once that a processor has.
type ways struct{ pairs, sixteen bool }

// SHA256 goes on with all lanes. They are best equally long.
func SHA256(lanes []Lane) { here.sha256(lanes) }

// SHA1 does so for SHA-1.
func SHA1(lanes []Lane) { here.sha1(lanes) }

func (w ways) sha256(lanes []Lane) {
	least := 8 // messages for which sixteen lanes are faster than pairs
	if !w.pairs {
		least = 3
	}
	for len(lanes) > 0 {
		n := min(len(lanes), Width)
		switch {
		case w.sixteen && n >= least:
			hashSixteen(lanes[:n], sha256.Size/4)
		case w.pairs && n >= 2:
			n = 2
			hashPair(&lanes[0], &lanes[1])
		default:
			n = 1
			hashOne(sha256.New(), lanes[0])
		}
		lanes = lanes[n:]
	}
}

func (w ways) sha1(lanes []Lane) {
	for len(lanes) > 0 {
		n := min(len(lanes), Width)
		if w.sixteen && n >= 4 {
			hashSixteen(lanes[:n], sha1.Size/4)
		} else {
			n = 1
			hashOne(sha1.New(), lanes[0])
		}
		lanes = lanes[n:]
	}
}

// hashSixteen hashes up to sixteen messages as far as the shortest goes, and the rest of the
// others one by one. words is how long a state is.
func hashSixteen(lanes []Lane, words int) {
	common := shortest(lanes)
	var states [8][Width]uint32
	for i, l := range lanes {
		for j := range words {
			states[j][i] = binary.BigEndian.Uint32(l.State[4*j:])
		}
	}
	var messages [Width]*byte
	for at := 0; at < common; at += chunkSize {
		for i := range messages {
			messages[i] = &lanes[min(i, len(lanes)-1)].Data[at] // a lane that is free does as the last
		}
		blocks := min(chunkSize, common-at) / blockSize
		if words == sha1.Size/4 {
			sixteen1(&states, &messages, blocks)
		} else {
			sixteen256(&states, &messages, blocks)
		}
	}
	for i, l := range lanes {
		for j := range words {
			binary.BigEndian.PutUint32(l.State[4*j:], states[j][i])
		}
	}
	hashTails(lanes, common, words)
}

// hashPair does so for two messages and SHA-256.
func hashPair(a, b *Lane) {
	var s, t [8]uint32
	for j := range s {
		s[j], t[j] = binary.BigEndian.Uint32(a.State[4*j:]), binary.BigEndian.Uint32(b.State[4*j:])
	}
	both := []Lane{*a, *b}
	common := shortest(both)
	for at := 0; at < common; at += chunkSize {
		pair256(&s, &t, &a.Data[at], &b.Data[at], min(chunkSize, common-at)/blockSize)
	}
	for j := range s {
		binary.BigEndian.PutUint32(a.State[4*j:], s[j])
		binary.BigEndian.PutUint32(b.State[4*j:], t[j])
	}
	hashTails(both, common, len(s))
}

// shortest is how many bytes all messages have.
func shortest(lanes []Lane) int {
	n := len(lanes[0].Data)
	for _, l := range lanes[1:] {
		n = min(n, len(l.Data))
	}
	return n / blockSize * blockSize
}

func hashTails(lanes []Lane, from, words int) {
	for _, l := range lanes {
		if from == len(l.Data) {
			continue
		}
		h := sha256.New()
		if words == sha1.Size/4 {
			h = sha1.New()
		}
		hashOne(h, Lane{l.State, l.Data[from:]})
	}
}

func hashOne(h hash.Hash, l Lane) {
	Resume(h, l.State, 0)
	h.Write(l.Data)
	copy(l.State, StateOf(h))
}
