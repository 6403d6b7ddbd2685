package registry

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
)

// awaitFirstByte waits for the first byte that is asked for: until it is here, the answer can
// still be a refusal, and the client can go on to another host. After that it only can be
// cut.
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

// headerTimeout is how long a client waits for the head of an answer while something comes that it
// may not see yet: containerd gives up after 30 seconds.
const headerTimeout = 20 * time.Second

// isArrivingUnverified waits for the first byte, and tells whether it is better to begin without one.
func isArrivingUnverified(ctx context.Context, c io.ReadSeeker) bool {
	u, ok := c.(unverifiedBlob)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, headerTimeout)
	defer cancel()
	return errors.Is(u.Await(ctx), context.DeadlineExceeded) && u.Unseen() > 0
}

// rangeStart is the first byte that a Range header asks for, as far as it reads:
// http.ServeContent judges it.
func rangeStart(header string, size int64) int64 {
	first, _, _ := strings.Cut(strings.TrimPrefix(header, "bytes="), ",")
	from, to, _ := strings.Cut(strings.TrimSpace(first), "-")
	if from == "" {
		last, err := strconv.ParseInt(to, 10, 64)
		if err != nil {
			return 0
		}
		return max(size-last, 0)
	}
	n, err := strconv.ParseInt(from, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// rangeReaders are the clients that read a blob in several parts. containerd 2 asks for many at
// once, from one host: where the first answer was good, an error in place of a later one
// ends the pull, and a cut makes it begin at that byte with any host, if no part after it
// was cut before (core/remotes/docker/fetcher.go, httpreadseeker.go).
type rangeReaders struct {
	mu      sync.Mutex
	last    *cache.LRU[readerKey, time.Time] // when a good answer began, if none was cut since
	aborted *cache.LRU[readerKey, time.Time] // when one was cut
	waiting map[readerKey][]int64            // the first bytes of those that did not begin yet
}

func newRangeReaders() *rangeReaders {
	return &rangeReaders{
		last:    cache.New[readerKey, time.Time](maxReaders),
		aborted: cache.New[readerKey, time.Time](maxReaders),
		waiting: map[readerKey][]int64{},
	}
}

// readerKey is a client of a blob.
type readerKey struct {
	host string
	blob digest.Digest
}

const (
	// rangeReaderTTL is how long after a good answer another belongs to it.
	rangeReaderTTL = time.Minute
	maxReaders     = 4096
)

func newReaderKey(remote string, d digest.Digest) readerKey {
	host, _, err := net.SplitHostPort(remote)
	if err != nil {
		host = remote
	}
	return readerKey{host, d}
}

// isReading tells whether a client is at a blob, and was not cut.
func (p *rangeReaders) isReading(who readerKey, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, ok := p.last.Peek(who)
	return ok && now.Sub(at) < rangeReaderTTL
}

// begin waits for the first byte that a client asks for. Nil with nothing there: it is to
// be cut.
func (p *rangeReaders) begin(ctx context.Context, who readerKey, c io.ReadSeeker, from int64, now time.Time, pat *idleTimer) error {
	if pat != nil && p.wasAborted(who, now) {
		return errBroken // what is here of it would lead docker to the same byte, again and again
	}
	reading := from > 0 && p.isReading(who, now)
	leave := func(context.Context, error) {}
	if reading {
		pat.restart(2) // the part before it is to be cut first
		leave = p.wait(who, from)
	}
	err := awaitFirstByte(ctx, c, from)
	leave(ctx, err)
	switch {
	case err == nil:
		pat.onData()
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

// abortSpacing is how long after a part the next one is cut.
const abortSpacing = 200 * time.Millisecond

// wait notes a part that is waited for. Leave is called with what came of that, and after
// an error returns when it is this part's turn to be cut, or the client went away.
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

// countUpTo counts the parts up to one, itself among them.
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
