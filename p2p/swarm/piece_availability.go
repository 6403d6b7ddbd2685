package swarm

import (
	"sync"

	"github.com/anacrolix/torrent"
)

// The library looks for something to ask a peer for among all pieces that are wanted,
// from the first each time, under the one lock that everybody waits for, and looks at
// those first that nobody has: with a peer that super-seeds these are nearly all. So a
// piece is wanted as soon as some peer has it, and not before; but for one, or it would
// connect to nobody.

// maxPieces is how many an info dict has room for.
const maxPieces = MaxInfo / 20

// availability are the pieces that some peer has.
type availability struct {
	mu    sync.Mutex
	had   []bool // by piece, as far as any was heard of
	all   bool   // somebody may have pieces of whom this is not followed
	begun bool   // pieces are wanted
}

// add notes a piece and says whether it is to be wanted now.
func (w *availability) add(piece int) bool {
	if piece < 0 || piece >= maxPieces {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if piece >= len(w.had) {
		w.had = append(w.had, make([]bool, piece+1-len(w.had))...)
	}
	if w.had[piece] || w.all {
		return false
	}
	w.had[piece] = true
	return w.begun
}

// addAll notes that somebody may have any piece, and says whether all are to be wanted
// now.
func (w *availability) addAll() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all {
		return false
	}
	w.all = true
	return w.begun
}

// begin gives the pieces that were heard of so far.
func (w *availability) begin() (had []bool, all bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.begun = true
	return w.had, w.all
}

// want has pieces asked for from now on that some peer has.
func (f *fetch) want() {
	had, all := f.available.begin()
	if all {
		f.t.DownloadAll()
		return
	}
	for i, had := range had {
		if had {
			f.wantPiece(i)
		}
	}
	f.wantOne()
}

// wantOne sees that some piece is wanted.
func (f *fetch) wantOne() {
	f.mu.Lock()
	p := f.partial
	f.mu.Unlock()
	if p == nil {
		return
	}
	if i, ok := p.firstMissing(); ok {
		f.wantPiece(i)
	}
}

// onHave is told of a piece that a peer of ours has, before the library is.
func (f *fetch) onHave(piece int) {
	if f.available.add(piece) {
		f.wantPiece(piece)
	}
}

// onHaveAll is told of a peer that may have any piece.
func (f *fetch) onHaveAll() {
	if f.available.addAll() {
		f.t.DownloadAll()
	}
}

func (f *fetch) wantPiece(i int) {
	f.mu.Lock()
	p := f.partial
	f.mu.Unlock()
	if !p.isNeeded(i) {
		return
	}
	priority := torrent.PiecePriorityNormal
	if p.isReadAhead(i) {
		priority = torrent.PiecePriorityHigh
	}
	f.t.Piece(i).SetPriority(priority)
}

// isNeeded says whether a piece, if there is such a one, is to be had from peers.
func (p *partialStorage) isNeeded(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return i < len(p.states) && p.states[i] != pieceVerified && !p.webClaimed[i]
}
