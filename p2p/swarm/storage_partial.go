package swarm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	anacrolix "github.com/anacrolix/torrent/metainfo"
	"github.com/anacrolix/torrent/storage"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

type pieceState byte

const (
	pieceMissing  pieceState = iota // the piece must be downloaded
	pieceUnknown                    // data is on disk but not hashed yet
	pieceWrong                      // failed verification
	pieceVerified                   // passed verification in this process
)

// A partialStorage is the storage of a running fetch: one file with the pieces in order. It is the authority on which
// pieces are valid, and tracks their senders and the verified prefix.
type partialStorage struct {
	f      *os.File
	writer *writeBehind // writes blocks to the file in the background
	layout *metainfo.Layout
	blame  *blame
	gaps   *gaps // the ranges that the file lacks
	// onVerified is called for each verified piece, with the total of verified bytes.
	onVerified func(piece int, done int64)
	// onWritten is called after each write to a piece.
	onWritten func(piece int)

	mu          sync.Mutex
	states      []pieceState
	left        int                   // pieces not verified
	bytes       int64                 // verified bytes
	resumed     int64                 // verified bytes that were already on disk
	prefix      int                   // pieces verified from the start without a gap
	readAhead   []bool                // whether each piece has priority for a reader; nil if none has
	webClaimed  map[int]bool          // pieces that a web seed is asked for
	hashJobs    map[int]*hashJob      // hash checks of single-block pieces, by index, until the result is read
	buffers     map[int]*[]byte       // data of complete pieces that await writing, by piece index
	hashWaiters map[int]chan struct{} // for each awaited piece, a channel closed once it is hashed
	advanced    chan struct{}         // closed and replaced when the verified start of the file grows
	complete    chan struct{}         // closed when all pieces are verified
	digest      digest.Digest         // a layer's digest, once its last piece is hashed
}

// openPartial opens or creates the file, sizes it to the torrent and finds the pieces that contain data. failed is
// called on the first write error.
func openPartial(path string, l *metainfo.Layout, failed func(error)) (_ *partialStorage, err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening partial download: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
		}
	}()
	st, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("opening partial download: %w", err)
	}
	if !st.Mode().IsRegular() {
		return nil, fmt.Errorf("opening partial download: %s is not a regular file", path)
	}
	if st.Size() != l.Size {
		if err := f.Truncate(l.Size); err != nil {
			return nil, fmt.Errorf("sizing partial download: %w", err)
		}
	}
	p := &partialStorage{
		f: f, layout: l,
		gaps:     newGaps(l.Size),
		states:   make([]pieceState, l.NumPieces()),
		left:     l.NumPieces(),
		hashJobs: map[int]*hashJob{},
		buffers:  map[int]*[]byte{},
		advanced: make(chan struct{}),
		complete: make(chan struct{}),
	}
	err = dataExtents(f, min(st.Size(), l.Size), func(from, to int64) {
		for i := from / l.PieceLength; i*l.PieceLength < to; i++ {
			p.states[i] = pieceUnknown
		}
	})
	if err != nil {
		return nil, fmt.Errorf("looking for data in partial download: %w", err)
	}
	p.writer = newWriteBehind(f, failed)
	return p, nil
}

// assumeVerified marks the pieces within the given ranges as verified without hashing. The last piece is still hashed,
// because that yields the digest.
func (p *partialStorage) assumeVerified(verified []swarmdefs.Extent) {
	length := p.layout.PieceLength
	for _, e := range verified {
		for i := (max(e.From, 0) + length - 1) / length; (i+1)*length <= e.To && i < int64(len(p.states)-1); i++ {
			if p.states[i] == pieceUnknown {
				p.states[i], p.left, p.bytes, p.resumed = pieceVerified, p.left-1, p.bytes+length, p.resumed+length
			}
		}
	}
	for p.prefix < len(p.states) && p.states[p.prefix] == pieceVerified {
		p.prefix++
	}
}

// OpenTorrent implements storage.ClientImpl for the one torrent it is given to.
func (p *partialStorage) OpenTorrent(context.Context, *anacrolix.Info, anacrolix.Hash) (storage.TorrentImpl, error) {
	pieces := make([]partialPiece, p.layout.NumPieces())
	for i := range pieces {
		pieces[i] = partialPiece{p, i}
	}
	return storage.TorrentImpl{
		Piece: func(mp anacrolix.Piece) storage.PieceImpl { return &pieces[mp.Index()] },
		Close: p.writer.Close,
	}, nil
}

// progress returns the bytes verified, and how many of them were found on disk.
func (p *partialStorage) progress() (done, resumed int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes, p.resumed
}

// missing returns the unverified pieces.
func (p *partialStorage) missing() []int {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []int
	for i, s := range p.states {
		if s != pieceVerified {
			out = append(out, i)
		}
	}
	return out
}

// verifiedExtents returns the verified byte ranges in order.
func (p *partialStorage) verifiedExtents() (out []swarmdefs.Extent) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, s := range p.states {
		if s != pieceVerified {
			continue
		}
		off, n := p.layout.Extent(i)
		if last := len(out) - 1; last >= 0 && out[last].To == off {
			out[last].To = off + n
			continue
		}
		out = append(out, swarmdefs.Extent{From: off, To: off + n})
	}
	return out
}

// firstMissing returns the first missing piece that no web seed has claimed.
func (p *partialStorage) firstMissing() (int, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, s := range p.states {
		if s == pieceMissing && !p.webClaimed[i] {
			return i, true
		}
	}
	return 0, false
}

// waitPrefix blocks until the verified data at the start of the file is longer than off bytes, and returns its length.
func (p *partialStorage) waitPrefix(ctx context.Context, off int64) (int64, error) {
	for {
		p.mu.Lock()
		have := min(int64(p.prefix)*p.layout.PieceLength, p.layout.Size)
		advanced := p.advanced
		p.mu.Unlock()
		if have > off {
			return have, nil
		}
		select {
		case <-advanced:
		case <-ctx.Done():
			return have, context.Cause(ctx)
		}
	}
}

func (p *partialStorage) markVerified(piece int) {
	_, n := p.layout.Extent(piece)
	received := p.blame.piecePassed(piece, func(off int64, b []byte) error {
		_, err := p.f.ReadAt(b, off)
		return err
	})
	received += p.creditFragments(piece, max(n-received, 0))

	p.mu.Lock()
	p.notifyHashed(piece)
	if p.states[piece] == pieceVerified {
		p.mu.Unlock()
		return
	}
	p.states[piece] = pieceVerified
	p.left--
	p.bytes += n
	p.resumed += max(n-received, 0)
	before := p.prefix
	for p.prefix < len(p.states) && p.states[p.prefix] == pieceVerified {
		p.prefix++
	}
	if p.prefix > before {
		close(p.advanced)
		p.advanced = make(chan struct{})
	}
	if p.left == 0 {
		close(p.complete)
	}
	done := p.bytes
	p.mu.Unlock()
	if p.onVerified != nil {
		p.onVerified(piece, done)
	}
}

// markWrong marks a piece that failed verification as missing and assigns blame. A piece that was verified earlier
// stays verified; later disk corruption shows in the digest.
func (p *partialStorage) markWrong(piece int) {
	p.mu.Lock()
	p.notifyHashed(piece)
	was := p.states[piece]
	if was != pieceVerified {
		p.states[piece] = pieceMissing
	}
	p.mu.Unlock()
	if was != pieceWrong {
		p.blame.forget(piece) // a read error is not the senders' fault
		return
	}
	p.gaps.markCorrupt(piece)
	p.blame.pieceFailed(piece, func(off int64, b []byte) error {
		_, err := p.f.ReadAt(b, off)
		return err
	})
}

// hashDone returns a channel that is closed after the piece's next verification.
func (p *partialStorage) hashDone(piece int) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hashWaiters == nil {
		p.hashWaiters = map[int]chan struct{}{}
	}
	if p.hashWaiters[piece] == nil {
		p.hashWaiters[piece] = make(chan struct{})
	}
	return p.hashWaiters[piece]
}

// notifyHashed wakes the goroutines that wait for the piece to be hashed. The caller holds mu.
func (p *partialStorage) notifyHashed(piece int) {
	if c := p.hashWaiters[piece]; c != nil {
		delete(p.hashWaiters, piece)
		close(c)
	}
}

// hashJob returns the pending hash job of a piece, or nil.
func (p *partialStorage) hashJob(piece int) *hashJob {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hashJobs[piece]
}

func (p *partialStorage) forget(a *hashJob) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hashJobs[a.Piece] == a {
		delete(p.hashJobs, a.Piece)
	}
}

// isUrgent reports whether to hash a piece without waiting for more to batch with it. That is the case if no piece is
// verified yet, or if all remaining pieces are already queued for hashing.
func (p *partialStorage) isUrgent() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes == 0 || p.left == len(p.hashJobs)
}

// setDigest records the digest computed from the last piece. It is valid once all pieces are verified.
func (p *partialStorage) setDigest(d digest.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.digest = d
}

// wholeDigest returns the layer's digest, or "" until its last piece is hashed.
func (p *partialStorage) wholeDigest() digest.Digest {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.digest
}

// setWrong records a hash mismatch, as opposed to a read error.
func (p *partialStorage) setWrong(piece int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.states[piece] != pieceVerified {
		p.states[piece] = pieceWrong
	}
}

// blockReader returns a reader, and the offset in it, for the n bytes at begin in a verified piece. It implements
// blockSource.
func (p *partialStorage) blockReader(piece, begin, n int64) (io.ReaderAt, int64, error) {
	off, ok := inPiece(p.layout, piece, begin, n)
	if !ok || !p.isVerified(int(piece)) {
		return nil, 0, errNotServed
	}
	return p.f, off + begin, nil
}

// markLost implements blockSource. It does nothing: verified pieces stay verified, and disk corruption shows in the
// digest.
func (p *partialStorage) markLost(int) {}

type partialPiece struct {
	p *partialStorage
	i int
}

func (p *partialPiece) offset() int64 { return int64(p.i) * p.p.layout.PieceLength }

func (p *partialPiece) ReadAt(b []byte, off int64) (int, error) {
	n, err := p.p.f.ReadAt(b, p.offset()+off)
	if n == len(b) {
		return n, nil
	}
	return n, eofIsUnexpected(err)
}

func (p *partialPiece) WriteAt(b []byte, off int64) (n int, err error) {
	if _, all := p.p.layout.Extent(p.i); off == 0 && int64(len(b)) == all && all <= maxChunk {
		n, err = p.writeWhole(b)
	} else {
		n, err = p.p.writer.WriteAt(b, p.offset()+off)
	}
	if p.p.onWritten != nil && err == nil {
		p.p.onWritten(p.i)
	}
	return n, err
}

// writeWhole writes a complete piece and queues it for hashing from memory.
func (p *partialPiece) writeWhole(b []byte) (int, error) {
	a := &hashJob{Whole: metainfo.Whole{Layout: p.p.layout, Piece: p.i}, urgent: p.p.isUrgent, hashed: make(chan struct{})}
	a.buf, a.Data = p.p.takeBuffer(p.i, b)
	p.p.mu.Lock()
	p.p.hashJobs[p.i] = a
	p.p.mu.Unlock()
	if err := p.p.writer.writePiece(a, p.offset()); err != nil {
		p.p.forget(a)
		return 0, err
	}
	return len(b), nil
}

// SelfHash implements storage.SelfHashing. It verifies the piece and, if it is valid, returns the SHA-1 from the info
// dict.
func (p *partialPiece) SelfHash() (anacrolix.Hash, error) {
	digest, err := p.verify()
	if errors.Is(err, metainfo.ErrWrongPiece) {
		p.p.setWrong(p.i)
	}
	if err != nil {
		return anacrolix.Hash{}, err
	}
	if digest != "" {
		p.p.setDigest(digest)
	}
	return p.p.layout.Hash(p.i), nil
}

func (p *partialPiece) verify() (digest.Digest, error) {
	if a := p.p.hashJob(p.i); a != nil {
		defer p.p.forget(a)
		return a.wait(p.p.writer.ended)
	}
	if err := p.p.writer.sync(); err != nil {
		return "", err
	}
	off, n := p.p.layout.Extent(p.i)
	return p.p.layout.Verify(p.i, io.NewSectionReader(p.p.f, off, n))
}

func (p *partialPiece) MarkComplete() error {
	p.p.markVerified(p.i)
	return nil
}

func (p *partialPiece) MarkNotComplete() error {
	p.p.markWrong(p.i)
	return nil
}

func (p *partialPiece) Completion() storage.Completion {
	p.p.mu.Lock()
	defer p.p.mu.Unlock()
	s := p.p.states[p.i]
	return storage.Completion{Ok: s != pieceUnknown, Complete: s == pieceVerified}
}
