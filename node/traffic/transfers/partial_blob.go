package transfers

import (
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// A PartialBlob shares the progress of a blob's download with concurrent readers. Registry clients may read the bytes
// that are verified or came from the upstream registry. Followers may read provisional bytes too; see package
// blobfetch. Neighbouring nodes verify the blob themselves, and may read all bytes written.
type PartialBlob struct {
	digest digest.Digest
	size   int64
	refs   int // reference count; guarded by PartialBlobs.mu

	mu       sync.Mutex
	readable int64              // bytes from the start that may be read
	written  int64              // bytes from the start that are in the file, verified or not
	complete bool               // the blob is in the store
	ranges   blobfetch.Progress // all bytes of a download through a PartialStore
	attempts
	changed chan struct{} // closed and replaced when verification advances, or the download restarts or completes
	grown   chan struct{} // like changed, but also for unverified bytes, which need not wake registry clients

	readers   map[*partialReader]blobfetch.Set // what each reader still wants; empty before its first read
	urgent    []*urgentReader                  // oldest first
	newReader chan struct{}                    // receives a value when a reader wants a new range
	last      api.Progress                     // the download's latest progress
}

// attempts tracks the restarts of a blob's download after it received wrong data.
type attempts struct {
	attempt     int // the current attempt, counted from 0
	lastRestart int // the last attempt that started from byte 0
	full        int // 1 + the number of the last download attempt that was complete but corrupt; 0 if none
}

// PartialBlobs is the reference-counted set of blobs that are being downloaded or awaited.
type PartialBlobs struct {
	mu   sync.Mutex
	live map[digest.Digest][]*PartialBlob // one for each size that a manifest claims
}

// Acquire returns the PartialBlob for d, creating it if needed. The caller must call Release.
func (bs *PartialBlobs) Acquire(d digest.Digest, size int64) *PartialBlob {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	for _, b := range bs.live[d] {
		if b.size == size {
			b.refs++
			return b
		}
	}
	if bs.live == nil {
		bs.live = map[digest.Digest][]*PartialBlob{}
	}
	b := &PartialBlob{
		digest:    d,
		size:      size,
		refs:      1,
		changed:   make(chan struct{}),
		grown:     make(chan struct{}),
		readers:   map[*partialReader]blobfetch.Set{},
		newReader: make(chan struct{}, 1),
	}
	bs.live[d] = append(bs.live[d], b)
	return b
}

// Release drops a reference that Acquire returned.
func (bs *PartialBlobs) Release(b *PartialBlob) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	b.refs--
	bs.remove(b.digest, func(b *PartialBlob) bool { return b.refs == 0 })
}

// remove deletes the entries of d that match. The caller holds mu.
func (bs *PartialBlobs) remove(d digest.Digest, match func(*PartialBlob) bool) {
	if rest := slices.DeleteFunc(bs.live[d], match); len(rest) > 0 {
		bs.live[d] = rest
	} else {
		delete(bs.live, d)
	}
}

// restart calls [PartialBlob.Restart] for the unfinished entries of d.
func (bs *PartialBlobs) restart(d digest.Digest) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	for _, b := range bs.live[d] {
		if !b.IsComplete() {
			b.Restart()
		}
	}
}

// ForgetComplete removes the entry for the finished download of d. Call it when the blob is deleted from the store.
// Otherwise an open reader would keep the entry alive, and the next download of d would appear to be complete already.
func (bs *PartialBlobs) ForgetComplete(d digest.Digest) {
	bs.mu.Lock()
	defer bs.mu.Unlock()
	bs.remove(d, (*PartialBlob).IsComplete)
}

// IsComplete reports whether the blob has reached the store.
func (b *PartialBlob) IsComplete() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.complete
}

// State returns the number of readable bytes, the current download attempt, and a channel that closes at the next
// change.
func (b *PartialBlob) State() (readable int64, attempt int, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.readable, b.attempt, b.changed
}

// SetProgress records the progress of the blob's download.
func (b *PartialBlob) SetProgress(p api.Progress) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.last = p
}

// Progress returns the last value passed to SetProgress, if any.
func (b *PartialBlob) Progress() (p api.Progress, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.last, b.last.Step != ""
}

// setWanted records the range that reader c needs next.
func (b *PartialBlob) setWanted(c *partialReader, r blobfetch.Set) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if before, ok := b.readers[c]; ok && before[0].To != r[0].To {
		b.wakeDownload()
	}
	b.readers[c] = r
}

func (b *PartialBlob) wakeDownload() {
	select {
	case b.newReader <- struct{}{}:
	default:
	}
}

func (b *PartialBlob) removeReader(c *partialReader) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.readers, c)
}

// A readKind selects the bytes that a reader sees before the digest has matched.
type readKind int

const (
	readPart      readKind = iota // trusted bytes
	readWhole                     // the same, without the tail
	readFollowing                 // provisional bytes too, without the tail
)

// A readView is what a reader may see from its offset on.
type readView struct {
	end           int64
	isProvisional bool
	attempt       int
	changed       <-chan struct{}
}

// viewFrom is State for a reader at offset off.
func (b *PartialBlob) viewFrom(off int64, kind readKind) readView {
	b.mu.Lock()
	defer b.mu.Unlock()
	limit := b.size
	if kind != readPart {
		limit -= blobfetch.WithheldTail
	}
	v := readView{end: max(b.readable, min(b.ranges.Trusted.End(off), limit)), attempt: b.attempt, changed: b.changed}
	if kind == readFollowing && v.end <= off {
		v.end, v.isProvisional = min(b.ranges.Provisional.End(off), limit), true
	}
	return v
}

// ReadOffset returns the lowest offset of any reader. ok is false if there are no readers.
func (b *PartialBlob) ReadOffset() (off int64, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.readers {
		if !ok || r[0].From < off {
			off, ok = r[0].From, true
		}
	}
	return off, ok
}

func (b *PartialBlob) notify() {
	close(b.changed)
	b.changed = make(chan struct{})
	b.notifyGrown()
}

func (b *PartialBlob) notifyGrown() {
	close(b.grown)
	b.grown = make(chan struct{})
}

// SetVerified records that the blob is verified up to the given byte offset, and lets readers read that far. The
// blob's last bytes stay unreadable until the whole digest matches.
func (b *PartialBlob) SetVerified(verified int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	readable := max(b.readable, min(verified, b.size-blobfetch.WithheldTail))
	if verified > b.written || readable > b.readable {
		b.written, b.readable = max(b.written, verified), readable
		b.notify()
	}
}

// MarkComplete records that the download has finished and the blob is in the blob store.
func (b *PartialBlob) MarkComplete() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.complete, b.readable, b.written = true, b.size, b.size
	b.notify()
}

func (b *PartialBlob) stored() blobfetch.Progress {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ranges
}

// setStored records which bytes are in the file, and which of them registry clients may read.
func (b *PartialBlob) setStored(p blobfetch.Progress) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.complete { // somebody has pushed the blob
		return
	}
	if p.Trusted.Len() > b.ranges.Trusted.Len() || p.Provisional.Len() > b.ranges.Provisional.Len() {
		b.notify()
	} else if p.Have.End(0) > b.written || len(b.urgent) > 0 {
		b.notifyGrown()
	}
	b.ranges, b.written = p, p.Have.End(0)
	b.readable = max(min(p.Trusted.End(0), b.size-blobfetch.WithheldTail), 0)
}

// Written returns the number of leading bytes in the file, the current download attempt, and a channel that closes at
// the next change.
func (b *PartialBlob) Written() (written int64, attempt int, changed <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.written, b.attempt, b.grown
}

// Restart starts a new download attempt from byte 0, because the data was wrong. Readers that have read any of it
// fail.
func (b *PartialBlob) Restart() { b.restart(false) }

// restart starts a new attempt. If readable is set, the new file has the readable bytes, so readers can continue.
func (b *PartialBlob) restart(readable bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.written == b.size {
		b.full = b.attempt + 1
	}
	b.attempt++
	if !readable {
		b.lastRestart, b.readable = b.attempt, 0
	}
	b.complete, b.written, b.ranges = false, b.readable, blobfetch.Progress{}
	b.notify()
}

// WasFull reports whether the given download attempt wrote every byte before the content turned out to be wrong.
func (b *PartialBlob) WasFull(attempt int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.full == attempt+1
}

// canResume reports whether bytes read during the given download attempt are still valid.
func (b *PartialBlob) canResume(attempt int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return attempt >= b.lastRestart
}

// VerifiedWriter returns a writer that reports verification progress to b. Write the blob's verified bytes to it in
// order, from the start; b's readers may then read that many bytes.
func (b *PartialBlob) VerifiedWriter() *VerifiedWriter { return &VerifiedWriter{blob: b} }

// A VerifiedWriter counts the bytes written to it, and marks that many bytes of a PartialBlob as verified.
type VerifiedWriter struct {
	blob *PartialBlob
	n    int64
}

func (f *VerifiedWriter) Write(b []byte) (int, error) {
	f.Pass(int64(len(b)))
	return len(b), nil
}

// Pass marks the next n bytes of the blob as verified without receiving them, because readers get the data from the
// file. It implements swarm.Passer.
func (f *VerifiedWriter) Pass(n int64) bool {
	f.n += n
	f.blob.SetVerified(f.n)
	return true
}
