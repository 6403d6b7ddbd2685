package transfers

import (
	"sync"

	"github.com/opencontainers/go-digest"
)

// withheldTail is how much of the end of a blob nobody sees before the digest of the
// whole matched: whoever reads what is still on its way has either all of the right
// bytes, or not all bytes.
const withheldTail = 64 << 10

// PartialBlob is a blob on its way here, as those see it who read it meanwhile. It has two
// marks. Clients read up to what is proven, or came from whom they asked for it; neighbours,
// who prove the whole themselves, up to what is here.
type PartialBlob struct {
	digest digest.Digest
	size   int64
	refs   int // guarded by mu of PartialBlobs

	mu       sync.Mutex
	readable int64 // bytes from the start that may be read
	written  int64 // bytes from the start that are in the file, proven or not
	complete bool  // the blob is in the store
	attempts
	changed chan struct{} // closed and replaced when any of these changes

	readers map[*partialReader]int64 // and where they are
	last    Progress                 // of the download that brings it
}

// attempts are how often a blob began anew because it was wrong.
type attempts struct {
	attempt     int // that often
	lastRestart int // the turn that began with the first byte last
	full        int // 1 + the last turn at whose end all was here; 0: none
}

// PartialBlobs are the blobs that somebody brings or waits for.
type PartialBlobs struct {
	mu   sync.Mutex
	live map[digest.Digest]*PartialBlob
}

// Acquire gives a blob on its way; the caller lets go of it with Drop.
func (bs *PartialBlobs) Acquire(d digest.Digest, size int64) *PartialBlob {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	b := bs.live[d]
	if b == nil {
		if bs.live == nil {
			bs.live = map[digest.Digest]*PartialBlob{}
		}
		b = &PartialBlob{digest: d, size: size, changed: make(chan struct{}), readers: map[*partialReader]int64{}}
		bs.live[d] = b
	}
	b.refs++
	return b
}

// Release lets go of a blob that Of gave.
func (bs *PartialBlobs) Release(b *PartialBlob) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	if b.refs--; b.refs == 0 && bs.live[b.digest] == b {
		delete(bs.live, b.digest)
	}
}

// ForgetComplete detaches a finished download from its digest, because the blob has left the store. Otherwise a
// reader that is still open would make the next download look complete.
func (bs *PartialBlobs) ForgetComplete(d digest.Digest) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	if b := bs.live[d]; b != nil {
		if readable, _, _ := b.State(); readable == b.size {
			delete(bs.live, d)
		}
	}
}

// State is how much may be read, at which turn, and what tells of a change.
func (b *PartialBlob) State() (shown int64, turn int, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.readable, b.attempt, b.changed
}

// SetProgress notes how far the download is that brings it.
func (b *PartialBlob) SetProgress(p Progress) {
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

// setReaderOffset notes where a reader is.
func (b *PartialBlob) setReaderOffset(c *partialReader, off int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.readers[c] = off
}

func (b *PartialBlob) removeReader(c *partialReader) {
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

// ReadOffset is where the first of the readers is.
func (b *PartialBlob) ReadOffset() (off int64, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, at := range b.readers {
		if !ok || at < off {
			off, ok = at, true
		}
	}
	return off, ok
}

func (b *PartialBlob) notify() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// SetVerified lets readers go on up to a byte that verified, except for what is held back.
func (b *PartialBlob) SetVerified(verified int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	shown := max(b.readable, min(verified, b.size-withheldTail))
	if verified > b.written || shown > b.readable {
		b.written, b.readable = max(b.written, verified), shown
		b.notify()
	}
}

// MarkComplete says that the blob is in the store.
func (b *PartialBlob) MarkComplete() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.complete, b.readable, b.written = true, b.size, b.size
	b.notify()
}

// SetWritten says that the file has so many bytes from the start.
func (b *PartialBlob) SetWritten(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n > b.written {
		b.written = n
		b.notify()
	}
}

// Written is how many bytes from the start the file has, at which turn, and what tells of a
// change.
func (b *PartialBlob) Written() (here int64, turn int, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.written, b.attempt, b.changed
}

// Restart says that what arrived was wrong.
func (b *PartialBlob) Restart() { b.restart(false) }

// Rewind says that what arrived after the bytes that are shown was wrong. These are the first
// of the file that is written from now on, so readers go on.
func (b *PartialBlob) Rewind() { b.restart(true) }

func (b *PartialBlob) restart(shown bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.written == b.size {
		b.full = b.attempt + 1
	}
	b.attempt++
	if !shown {
		b.lastRestart, b.readable = b.attempt, 0
	}
	b.complete, b.written = false, b.readable
	b.notify()
}

// WasFull reports whether all of the blob was here at a turn, though it was wrong.
func (b *PartialBlob) WasFull(turn int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.full == turn+1
}

// canResume reports whether who read something at a turn can read on.
func (b *PartialBlob) canResume(turn int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return turn >= b.lastRestart
}

// VerifiedWriter is a writer for verified bytes in order from the first, which shows them.
func (b *PartialBlob) VerifiedWriter() *VerifiedWriter { return &VerifiedWriter{blob: b} }

// VerifiedWriter shows readers as much of a blob as was written to it.
type VerifiedWriter struct {
	blob *PartialBlob
	n    int64
}

func (f *VerifiedWriter) Write(b []byte) (int, error) {
	f.Pass(int64(len(b)))
	return len(b), nil
}

// Pass implements swarm.Passer: the bytes are read from the file.
func (f *VerifiedWriter) Pass(n int64) bool {
	f.n += n
	f.blob.SetVerified(f.n)
	return true
}
