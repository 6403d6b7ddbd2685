package metainfo

import (
	"hash"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/lanes"
)

// resumeHash returns a hash set to the state reached after n bytes, a multiple of the block size.
func resumeHash(alg digest.Algorithm, state []byte, n int64) hash.Hash {
	h := alg.Hash()
	lanes.Resume(h, state, n)
	return h
}

// stateStep is the distance in bytes between the states that States records. Every piece length is a multiple of it.
const stateStep = 256 << 10

// States is a hash.Hash that records the intermediate states needed by BuildLayer.
type States struct {
	hash.Hash
	alg    digest.Algorithm
	n      int64 // bytes written
	states []byte
}

// NewStates returns an empty States for alg.
func NewStates(alg digest.Algorithm) *States { return &States{Hash: alg.Hash(), alg: alg} }

func (s *States) Write(b []byte) (int, error) {
	n := len(b)
	for len(b) > 0 {
		part := b[:min(int64(len(b)), stateStep-s.n%stateStep)]
		s.Hash.Write(part)
		b = b[len(part):]
		if s.n += int64(len(part)); s.n%stateStep == 0 {
			s.states = append(s.states, lanes.StateOf(s.Hash)...)
		}
	}
	return n, nil
}

// Kept returns the total size in bytes of the intermediate hash states recorded so far.
func (s *States) Kept() int { return len(s.states) }

// Reset implements hash.Hash and discards the recorded states.
func (s *States) Reset() { *s = *NewStates(s.alg) }

// pieceStates returns the concatenated intermediate hash states at the torrent's piece boundaries. The whole layer
// must have been written.
func (s *States) pieceStates() []byte {
	pieceLen := PieceLength(s.n)
	out := make([]byte, 0, (numPieces(s.n)-1)*int64(s.Size()))
	for at := pieceLen; at < s.n; at += pieceLen {
		out = append(out, s.at(at)...)
	}
	return out
}

func (s *States) at(n int64) []byte {
	return s.states[(n/stateStep-1)*int64(s.Size()):][:s.Size()]
}
