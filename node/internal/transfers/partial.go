package transfers

import (
	"sync"

	"github.com/opencontainers/go-digest"
)

// heldBack is how much of the end of a blob nobody sees before the digest of the
// whole matched: whoever reads what is still on its way has either all of the right
// bytes, or not all bytes.
const heldBack = 64 << 10

// PartialBlob is a blob on its way here, as those see it who read it meanwhile. It has two
// marks. Clients read up to what is proven, or came from whom they asked for it; neighbours,
// who prove the whole themselves, up to what is here.
type PartialBlob struct {
	digest digest.Digest
	size   int64
	refs   int // guarded by mu of PartialBlobs

	mu    sync.Mutex
	shown int64 // bytes from the start that may be read
	here  int64 // bytes from the start that are in the file, proven or not
	whole bool  // the blob is in the store
	turns
	changed chan struct{} // closed and replaced when any of these changes

	readers map[*coming]int64 // and where they are
	last    Progress          // of the download that brings it
}

// turns are how often a blob began anew because it was wrong.
type turns struct {
	turn   int // that often
	afresh int // the turn that began with the first byte last
	full   int // 1 + the last turn at whose end all was here; 0: none
}

// PartialBlobs are the blobs that somebody brings or waits for.
type PartialBlobs struct {
	mu   sync.Mutex
	live map[digest.Digest]*PartialBlob
}

// Of gives a blob on its way; the caller lets go of it with Drop.
func (bs *PartialBlobs) Of(d digest.Digest, size int64) *PartialBlob {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	b := bs.live[d]
	if b == nil {
		if bs.live == nil {
			bs.live = map[digest.Digest]*PartialBlob{}
		}
		b = &PartialBlob{digest: d, size: size, changed: make(chan struct{}), readers: map[*coming]int64{}}
		bs.live[d] = b
	}
	b.refs++
	return b
}

// Drop lets go of a blob that Of gave.
func (bs *PartialBlobs) Drop(b *PartialBlob) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	if b.refs--; b.refs == 0 && bs.live[b.digest] == b {
		delete(bs.live, b.digest)
	}
}

// State is how much may be read, at which turn, and what tells of a change.
func (b *PartialBlob) State() (shown int64, turn int, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.shown, b.turn, b.changed
}

// Progressed notes how far the download is that brings it.
func (b *PartialBlob) Progressed(p Progress) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.last = p
}

// Progress is what was noted last.
func (b *PartialBlob) Progress() (p Progress, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.last, b.last.Step != ""
}

// reads notes where a reader is.
func (b *PartialBlob) reads(c *coming, off int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.readers[c] = off
}

func (b *PartialBlob) left(c *coming) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.readers, c)
}

// IsAwaited reports whether somebody waits for one of the n bytes from one on.
func (b *PartialBlob) IsAwaited(from, n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, at := range b.readers {
		if at >= from && at < from+n {
			return true
		}
	}
	return false
}

// Near is where the first of the readers is.
func (b *PartialBlob) Near() (off int64, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, at := range b.readers {
		if !ok || at < off {
			off, ok = at, true
		}
	}
	return off, ok
}

func (b *PartialBlob) tell() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// Show lets readers go on up to a byte that verified, except for what is held back.
func (b *PartialBlob) Show(verified int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	shown := max(b.shown, min(verified, b.size-heldBack))
	if verified > b.here || shown > b.shown {
		b.here, b.shown = max(b.here, verified), shown
		b.tell()
	}
}

// Complete says that the blob is in the store.
func (b *PartialBlob) Complete() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.whole, b.shown, b.here = true, b.size, b.size
	b.tell()
}

// Arrive says that the file has so many bytes from the start.
func (b *PartialBlob) Arrive(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n > b.here {
		b.here = n
		b.tell()
	}
}

// Arrived is how many bytes from the start the file has, at which turn, and what tells of a
// change.
func (b *PartialBlob) Arrived() (here int64, turn int, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.here, b.turn, b.changed
}

// Again says that what arrived was wrong.
func (b *PartialBlob) Again() { b.again(false) }

// GoBack says that what arrived after the bytes that are shown was wrong. These are the first
// of the file that is written from now on, so readers go on.
func (b *PartialBlob) GoBack() { b.again(true) }

func (b *PartialBlob) again(shown bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.here == b.size {
		b.full = b.turn + 1
	}
	b.turn++
	if !shown {
		b.afresh, b.shown = b.turn, 0
	}
	b.whole, b.here = false, b.shown
	b.tell()
}

// WasFull reports whether all of the blob was here at a turn, though it was wrong.
func (b *PartialBlob) WasFull(turn int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.full == turn+1
}

// goesOn reports whether who read something at a turn can read on.
func (b *PartialBlob) goesOn(turn int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return turn >= b.afresh
}

// Follow is a writer for verified bytes in order from the first, which shows them.
func (b *PartialBlob) Follow() *Follower { return &Follower{of: b} }

// Follower shows readers as much of a blob as was written to it.
type Follower struct {
	of *PartialBlob
	n  int64
}

func (f *Follower) Write(b []byte) (int, error) {
	f.Pass(int64(len(b)))
	return len(b), nil
}

// Pass implements swarm.Passer: the bytes are read from the file.
func (f *Follower) Pass(n int64) bool {
	f.n += n
	f.of.Show(f.n)
	return true
}
