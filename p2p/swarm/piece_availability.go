package swarm

import (
	"sync"

	"github.com/anacrolix/torrent"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// For every request, the library scans all wanted pieces under its global lock, starting with those that no peer has.
// With a super-seeding peer that is nearly all of them. So a piece is marked as wanted only once a peer has it. One
// piece is always wanted, or the library would not connect.

// maxPieces is the largest number of pieces that fits into an info dict.
const maxPieces = metainfo.MaxInfo / 20

// availability records which pieces at least one peer has.
type availability struct {
	mu    sync.Mutex
	had   []bool // had[i] is true if some peer has piece i; extended as needed
	all   bool   // treat all pieces as available
	begun bool   // the download has started, so pieces can be requested
}

// add records that a peer has the piece. It reports whether to start requesting the piece, which is the case if the
// download has begun and no peer had it before.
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

// addAll marks all pieces as available from peers. It reports whether to start requesting them, which is the case on
// the first call if the download has begun.
func (w *availability) addAll() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all {
		return false
	}
	w.all = true
	return w.begun
}

// begin marks the download as started. had[i] is true if some peer has piece i, and all is true if every piece counts
// as available regardless of had.
func (w *availability) begin() (had []bool, all bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.begun = true
	return w.had, w.all
}

// want starts requesting the pieces that peers are known to have.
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

// wantOne marks the first missing piece as wanted, so that the torrent library keeps connecting to peers.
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

// onHave records that a dockchain peer has a piece. It runs before the torrent library sees the message.
func (f *fetch) onHave(piece int) {
	if f.available.add(piece) {
		f.wantPiece(piece)
	}
}

// onHaveAll marks all pieces as wanted, because a peer may have any of them.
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

// isNeeded reports whether piece i exists, is unverified and is not claimed by a web seed.
func (p *partialStorage) isNeeded(i int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return i < len(p.states) && p.states[i] != pieceVerified && !p.webClaimed[i]
}
