package quota

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"runtime"
	"sync"
	"sync/atomic"
)

const (
	// DefaultWorkBits is the default proof of work, in bits, that a new author needs.
	DefaultWorkBits = 16
	// MaxWorkBits is the highest difficulty that Work accepts. It takes more than a day on one core.
	MaxWorkBits = 40
	// MaxNonce is the largest nonce.
	MaxNonce = 1<<53 - 1

	workPrefix = "dockchain-pow/1" // sized so that prefix, hash and nonce fit one SHA-256 block
	workBatch  = 1 << 12           // nonces tried between checks for cancellation
)

// ErrBadWork means that the requested number of proof-of-work bits is out of range.
var ErrBadWork = errors.New("invalid proof-of-work difficulty")

// CheckWork reports whether nonce is a proof of work on payload with at least the given number of bits.
func CheckWork(payload []byte, nonce uint64, bits int) bool {
	return bits >= 0 && nonce <= MaxNonce && WorkBits(payload, nonce) >= bits
}

// WorkBits returns the number of leading zero bits, 0 to 256, in the proof-of-work hash of payload and nonce.
func WorkBits(payload []byte, nonce uint64) int {
	block := workBlock(payload)
	return zeroBits(&block, nonce)
}

// Work searches on all cores for a nonce that gives payload a proof of work of the given bits, which takes 2^bits
// hashes on average. It fails if ctx ends, and returns ErrBadWork unless bits is 0 to MaxWorkBits.
func Work(ctx context.Context, payload []byte, bits int) (uint64, error) {
	if bits < 0 || bits > MaxWorkBits {
		return 0, fmt.Errorf("%w: %d bits, at most %d", ErrBadWork, bits, MaxWorkBits)
	}
	var next atomic.Uint64
	var found atomic.Uint64 // the nonce + 1
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			block := workBlock(payload)
			for found.Load() == 0 && ctx.Err() == nil {
				first := next.Add(workBatch) - workBatch
				for nonce := first; nonce < first+workBatch && nonce <= MaxNonce; nonce++ {
					if zeroBits(&block, nonce) >= bits {
						found.CompareAndSwap(0, nonce+1)
						return
					}
				}
			}
		})
	}
	workers.Wait()
	if n := found.Load(); n != 0 {
		return n - 1, nil
	}
	return 0, fmt.Errorf("working: %w", ctx.Err())
}

// block is the proof-of-work hash input: prefix, payload hash and nonce.
type block [len(workPrefix) + sha256.Size + 8]byte

func workBlock(payload []byte) (b block) {
	n := copy(b[:], workPrefix)
	sum := sha256.Sum256(payload)
	copy(b[n:], sum[:])
	return b
}

// zeroBits writes nonce into b and returns the number of leading zero bits in b's hash.
func zeroBits(b *block, nonce uint64) (n int) {
	binary.BigEndian.PutUint64(b[len(b)-8:], nonce)
	sum := sha256.Sum256(b[:])
	for i := 0; i < len(sum); i += 8 {
		w := binary.BigEndian.Uint64(sum[i:])
		n += bits.LeadingZeros64(w)
		if w != 0 {
			break
		}
	}
	return n
}
