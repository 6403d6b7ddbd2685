package registry

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
)

// awaitFirstByte waits until the byte at offset from is readable. Until the header is sent, the response can still be
// an error, which lets the client try another host. Afterwards it can only be aborted.
func awaitFirstByte(ctx context.Context, c io.ReadSeeker, from int64) error {
	if _, err := c.Seek(from, io.SeekStart); err != nil {
		return err
	}
	if isArrivingUnverified(ctx, c) {
		_, err := c.Seek(0, io.SeekStart)
		return err
	}
	var first [1]byte
	if _, err := io.ReadFull(c, first[:]); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	_, err := c.Seek(0, io.SeekStart)
	return err
}

// headerTimeout is how long the response header is delayed while only unverified data is arriving. containerd gives up
// after 30 seconds.
const headerTimeout = 20 * time.Second

// isArrivingUnverified waits up to headerTimeout for c to become readable. It reports whether only unverified data has
// arrived by then, in which case the header should be sent anyway.
func isArrivingUnverified(ctx context.Context, c io.ReadSeeker) bool {
	u, ok := c.(unverifiedBlob)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, headerTimeout)
	defer cancel()
	return errors.Is(u.Await(ctx), context.DeadlineExceeded) && u.Unseen() > 0
}

// rangeReaders tracks clients that download a blob with concurrent range requests, so that failures are reported in a
// way that they recover from.
//
// containerd 2 requests many ranges from one host. After the first response has succeeded, an error status for a later
// range fails the pull. An aborted response instead makes it resume at that offset with any host, provided that no
// later range was aborted first (core/remotes/docker/fetcher.go, httpreadseeker.go).
type rangeReaders struct {
	mu      sync.Mutex
	last    *lru.LRU[readerKey, time.Time] // when a client last began to receive a blob; cleared if that is aborted
	aborted *lru.LRU[readerKey, time.Time] // when a response was last aborted
	waiting map[readerKey][]int64          // start offsets of the ranges that wait for data
}

func newRangeReaders() *rangeReaders {
	return &rangeReaders{
		last:    lru.New[readerKey, time.Time](maxReaders),
		aborted: lru.New[readerKey, time.Time](maxReaders),
		waiting: map[readerKey][]int64{},
	}
}

// readerKey identifies a client's download of a blob.
type readerKey struct {
	host string
	repo string // so that one registry's failure does not refuse the same blob of another
	blob digest.Digest
}

const (
	// rangeReaderTTL is how long a client's requests for the same blob count as one download.
	rangeReaderTTL = time.Minute
	maxReaders     = 4096
)

func newReaderKey(remote, repo string, d digest.Digest) readerKey {
	host, _, err := net.SplitHostPort(remote)
	if err != nil {
		host = remote
	}
	return readerKey{host, repo, d}
}

// isReading reports whether the client recently began to receive the blob, and no response was aborted since.
func (p *rangeReaders) isReading(who readerKey, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, ok := p.last.Peek(who)
	return ok && now.Sub(at) < rangeReaderTTL
}

// begin waits until the byte of c at offset from is available for a range request. If that fails while the same client
// is downloading other ranges of the blob, begin still returns nil, so that the response is started and then aborted.
// containerd resumes after an aborted response, whereas an error status fails its pull. idle is nil unless the client
// uses this node as a mirror. Such a client gets errBroken at once if its download was recently aborted.
func (p *rangeReaders) begin(ctx context.Context, who readerKey, c io.ReadSeeker, from int64, now time.Time, idle *idleTimer) error {
	if idle != nil && p.wasAborted(who, now) {
		return errBroken // or docker would retry forever, and fail at the same offset
	}
	reading := from > 0 && p.isReading(who, now)
	leave := func(context.Context, error) {}
	if reading {
		idle.restart(2) // the preceding range must be aborted first
		leave = p.wait(who, from)
	}
	err := awaitFirstByte(ctx, c, from)
	leave(ctx, err)
	switch {
	case err == nil:
		idle.onData()
		p.recordStart(who, now)
	case reading:
		return nil
	}
	return err
}

func (p *rangeReaders) recordStart(who readerKey, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last.Set(who, now)
}

// abortSpacing is the delay between aborting a client's concurrent range requests for a blob whose download failed.
// containerd can resume only if they are aborted in order of offset.
const abortSpacing = 200 * time.Millisecond

// wait records that a client's range request, starting at offset from, is waiting for data. When the wait ends, call
// leave with its error or nil. After an error, leave sleeps so that the client's requests are aborted in order of
// offset, which lets containerd resume. It stops sleeping if the client disconnects.
func (p *rangeReaders) wait(who readerKey, from int64) (leave func(ctx context.Context, err error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting[who] = append(p.waiting[who], from)
	return func(ctx context.Context, err error) {
		if err != nil {
			retry.Sleep(ctx, time.Duration(p.countUpTo(who, from))*abortSpacing)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		i := slices.Index(p.waiting[who], from)
		if p.waiting[who] = slices.Delete(p.waiting[who], i, i+1); len(p.waiting[who]) == 0 {
			delete(p.waiting, who)
		}
	}
}

// countUpTo returns the number of the client's waiting ranges that start at or before from.
func (p *rangeReaders) countUpTo(who readerKey, from int64) (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, other := range p.waiting[who] {
		if other <= from {
			n++
		}
	}
	return n
}

func (p *rangeReaders) recordAbort(who readerKey, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last.Delete(who)
	p.aborted.Set(who, now)
}

func (p *rangeReaders) wasAborted(who readerKey, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, ok := p.aborted.Peek(who)
	return ok && now.Sub(at) < rangeReaderTTL
}
