package relay

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// batchDelay is how long a reader waits for more bytes to send at once.
	batchDelay = 100 * time.Millisecond
	// Without containerd's file, the window waits for a member that reads minHoldRate bytes per second, until it falls
	// maxHold behind that rate. With a longer pause, the other members would count this node as stalled.
	minHoldRate = 4 << 20
	maxHold     = 1500 * time.Millisecond // half the time after which a neighbour gives up
	// Bytes that have left the window may still be on their way into containerd's file. A reader looks for them every
	// ingestPoll, for up to ingestWait.
	ingestPoll, ingestWait = 20 * time.Millisecond, 2 * time.Second
)

var errLeftWindow = errors.New("the bytes are neither in memory nor in containerd's store")

// A Reader reads a Relay in order, for one upload.
type Reader struct {
	relay   *Relay
	ingest  *os.File // may be nil
	buf     []byte
	mayHold bool

	// These change under relay.mu.
	off        int64
	holdsUntil time.Time
}

// Open returns a reader from offset off, or nil if those bytes are gone. Only a member can slow the download down.
func (m *Relay) Open(off int64, isMember bool) *Reader {
	ingest, hasIngest := m.openIngest()
	r := &Reader{
		relay:      m,
		ingest:     ingest,
		mayHold:    isMember && !hasIngest,
		off:        off,
		holdsUntil: time.Now().Add(maxHold),
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stopped || (off < m.oldest && !hasIngest) {
		r.closeIngest()
		return nil
	}
	m.readers[r] = true
	return r
}

// Next waits for the next bytes before end. They are valid until the next call.
func (r *Reader) Next(ctx context.Context, end int64) ([]byte, error) {
	if r.buf == nil {
		r.buf = make([]byte, min(r.relay.size, relayChunk))
	}
	end = min(end, r.off-r.off%relayChunk+relayChunk)
	flush := time.NewTimer(batchDelay)
	defer flush.Stop()
	for least := end - r.off; ; {
		b, changed, err := r.readWindow(least, end)
		if errors.Is(err, errLeftWindow) {
			return r.awaitIngest(ctx, end)
		}
		if changed == nil {
			return b, err
		}
		select {
		case <-changed:
		case <-flush.C:
			least = 1
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
		r.renewHold()
	}
}

// renewHold is called after r has waited for the download, which shows that it is fast enough.
func (r *Reader) renewHold() {
	r.relay.mu.Lock()
	defer r.relay.mu.Unlock()
	r.holdsUntil = time.Now().Add(maxHold)
}

// readWindow reads up to end. If fewer than least bytes have arrived, it returns a channel to wait for instead.
func (r *Reader) readWindow(least, end int64) (b []byte, changed <-chan struct{}, err error) {
	m := r.relay
	m.mu.Lock()
	defer m.mu.Unlock()
	n := min(end, m.written) - r.off
	switch {
	case !m.readers[r]:
		return nil, nil, ErrStopped
	case r.off < m.oldest:
		return nil, nil, errLeftWindow
	case n < least:
		return nil, m.changed, nil
	}
	_, err = m.window.ReadAt(r.buf[:n], r.off)
	r.off += n
	if r.mayHold {
		credit := time.Until(r.holdsUntil) + time.Duration(n)*time.Second/minHoldRate
		r.holdsUntil = time.Now().Add(min(credit, maxHold))
		m.window.WakeDownload()
	}
	return r.buf[:n], nil, err
}

// awaitIngest reads up to end from containerd's file.
func (r *Reader) awaitIngest(ctx context.Context, end int64) ([]byte, error) {
	for deadline := time.Now().Add(ingestWait); time.Now().Before(deadline); {
		if b := r.readIngest(end); b != nil {
			return b, nil
		}
		r.closeIngest() // another file may be further on
		r.ingest, _ = r.relay.openIngest()
		if r.ingest == nil {
			break
		}
		if isAwake := retry.Sleep(ctx, ingestPoll); !isAwake {
			return nil, context.Cause(ctx)
		}
	}
	return nil, errLeftWindow
}

// readIngest returns nil unless containerd's file has the same chunk as the one that passed through the window.
func (r *Reader) readIngest(end int64) []byte {
	if r.ingest == nil {
		return nil
	}
	m, start := r.relay, r.off-r.off%relayChunk
	chunk := r.buf[:min(relayChunk, m.size-start)]
	if n, _ := r.ingest.ReadAt(chunk, start); n < len(chunk) {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.readers[r] || !m.sums.matches(chunk, start) {
		return nil
	}
	chunk, r.off = chunk[r.off-start:end-start], end
	return chunk
}

func (r *Reader) closeIngest() {
	if r.ingest != nil {
		_ = r.ingest.Close() // read-only
	}
}

// Close ends the read.
func (r *Reader) Close() {
	r.closeIngest()
	r.relay.mu.Lock()
	defer r.relay.mu.Unlock()
	delete(r.relay.readers, r)
}

// ErrStopped means that the download has ended without the bytes that a neighbour waits for.
var ErrStopped = errors.New("the relayed download has stopped")
