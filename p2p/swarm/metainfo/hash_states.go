package metainfo

import (
	"hash"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/lanes"
)

// resumeHash is a hash that came to a state by n bytes, whole blocks.
func resumeHash(alg digest.Algorithm, state []byte, n int64) hash.Hash {
	h := alg.Hash()
	lanes.Resume(h, state, n)
	return h
}

// stateStep is how many bytes lie between two states that States keeps: the shortest
// piece. Longer ones are multiples of it.
const stateStep = 256 << 10

// States is the hash of a layer, which keeps its states for BuildLayer.
type States struct {
	hash.Hash
	alg    digest.Algorithm
	n      int64 // bytes
	states []byte
}

// NewStates is a hash that saw nothing yet.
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

// Kept is how many bytes the states take.
func (s *States) Kept() int { return len(s.states) }

// Reset forgets everything.
func (s *States) Reset() { *s = *NewStates(s.alg) }

// pieceStates are the states between the pieces of a layer that was hashed whole.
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
