// Package lanes implements multi-buffer SHA-1 and SHA-256, which hash several independent messages, such as torrent
// pieces, in parallel on one core.
//
// Hashing one message is sequential and leaves most of the CPU idle. AVX-512 registers hold sixteen messages side by
// side, and the SHA extensions hash two messages in 1.5 times the time of one. Without either feature, messages are
// hashed one by one.
package lanes

import (
	"crypto/sha1"
	"crypto/sha256"
	"encoding/binary"
	"hash"
)

// Width is the maximum number of messages hashed in parallel. Smaller batches cost more per message.
const Width = 16

const (
	blockSize = 64
	// chunkSize limits the bytes per message in one assembly call, which the garbage collector cannot preempt.
	chunkSize = 32 << 10
)

// A Lane is a hash state and the data to feed into it.
type Lane struct {
	State []byte // hash state, updated in place; see StateOf
	Data  []byte // blocks of 64 bytes
}

// cpuFeatures says whether a CPU can hash two messages at once (pairs, with the SHA extensions) or sixteen (with
// AVX-512).
type cpuFeatures struct{ pairs, sixteen bool }

// SHA256 hashes each lane's Data into its SHA-256 State. It is fastest when the lanes have equal length.
func SHA256(lanes []Lane) { cpu.sha256(lanes) }

// SHA1 hashes each lane's Data into its SHA-1 State.
func SHA1(lanes []Lane) { cpu.sha1(lanes) }

func (w cpuFeatures) sha256(lanes []Lane) {
	least := 8 // batch size from which AVX-512 beats hashing in pairs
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

func (w cpuFeatures) sha1(lanes []Lane) {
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

// hashSixteen hashes up to sixteen lanes in parallel up to the length of the shortest, and the remainders serially.
// words is the state size in 32-bit words, and selects the hash: 5 for SHA-1, 8 for SHA-256.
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
			messages[i] = &lanes[min(i, len(lanes)-1)].Data[at] // unused lanes repeat the last message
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

// hashPair hashes two lanes with SHA-256 in parallel, and the remainder of the longer lane serially.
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

// shortest returns the length of the shortest lane, rounded down to whole blocks.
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
