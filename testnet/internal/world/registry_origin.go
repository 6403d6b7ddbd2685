package world

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/retry"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// An origin is where a registry that is a proxy gets its blobs.
type origin struct {
	link  *rate.Limiter // shared by all downloads
	delay time.Duration
	read  map[digest.Digest]int64 // guarded by Registry.mu

	running atomic.Int64 // downloads
}

// UseOrigin makes a range cost as much as the whole blob, as at nginx with a cold proxy_cache. Each GET of a blob
// downloads all of it from an origin, even if the client hangs up. The download starts after delay, and the response
// waits until it reaches the range.
func (r *Registry) UseOrigin(bytesPerSecond float64, delay time.Duration) {
	r.w.Logf("the registry gets a whole blob for each request, after %v at %.0f bytes a second", delay, bytesPerSecond)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.origin = &origin{
		link:  rate.NewLimiter(rate.Limit(bytesPerSecond), scaledRecordSize),
		delay: delay,
		read:  map[digest.Digest]int64{},
	}
}

// AwaitIdleOrigin waits until the registry downloads nothing from an origin.
func (r *Registry) AwaitIdleOrigin() {
	testnet.Await(r.w.t, "the origin to be idle", func() bool { return r.origin == nil || r.origin.running.Load() == 0 })
}

// Work returns how many bytes of a blob the registry had to read, or its origin if it has one.
func (r *Registry) Work(d digest.Digest) (total int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.origin != nil {
		return r.origin.read[d]
	}
	for _, res := range r.sent[d] {
		total += res.bytes
	}
	return total
}

// open returns the content with which to answer req.
func (r *Registry) open(req *http.Request, d digest.Digest) io.ReadSeeker {
	content := bytes.NewReader(r.w.blob(d))
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.origin == nil || req.Method != http.MethodGet || ManifestRequest.matches(req) {
		return content
	}
	r.origin.read[d] += content.Size()
	arrivals := r.origin.download(r.w.t.Context(), content.Size())
	return &originReader{ReadSeeker: content, arrivals: arrivals}
}

// download occupies the origin's link for size bytes. The channel reports how many have arrived so far.
func (o *origin) download(ctx context.Context, size int64) <-chan int64 {
	step := int64(o.link.Burst())
	arrivals := make(chan int64, size/step+1)
	o.running.Add(1)
	go func() {
		defer o.running.Add(-1)
		defer close(arrivals)
		retry.Sleep(ctx, o.delay)
		for at := int64(0); at < size && o.link.WaitN(ctx, int(min(step, size-at))) == nil; at += step {
			arrivals <- min(at+step, size)
		}
	}()
	return arrivals
}

// An originReader returns each byte once it has arrived from the origin.
type originReader struct {
	io.ReadSeeker
	arrivals <-chan int64
	arrived  int64
}

func (r *originReader) Read(b []byte) (int, error) {
	offset, err := r.Seek(0, io.SeekCurrent)
	if err != nil {
		return 0, err
	}
	for r.arrived <= offset {
		arrived, ok := <-r.arrivals
		if !ok {
			return 0, io.EOF
		}
		r.arrived = arrived
	}
	return r.ReadSeeker.Read(b[:min(int64(len(b)), r.arrived-offset)])
}
