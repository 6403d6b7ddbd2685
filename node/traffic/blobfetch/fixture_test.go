package blobfetch

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	ms = time.Millisecond
	mb = 1 << 20
)

var noise = sync.OnceValue(func() []byte {
	b := make([]byte, 64*mb)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
})

// A fake is a source. Its faults begin once it has sent faultAt bytes.
type fake struct {
	lab     *lab
	kind    Kind
	rate    float64 // of each connection
	shared  bool    // the connections share that rate
	latency time.Duration
	mu      sync.Mutex      // guards pauses
	pauses  []time.Duration // before each of the first reads
	maxOpen int64           // beyond it, requests are rate-limited

	onOpen func(ctx context.Context, request int64, r Range) error // may delay or fail a request

	faultAt                  int64
	lies, stalls, vanishes   bool
	ignoresRanges, isTrusted bool
	sendsAtMost              int64 // in one response

	sent, requests, open, mostOpen atomic.Int64
	hasFailed                      atomic.Bool
	verdicts                       []Verdict
}

func (f *fake) isHonest() bool { return !f.lies && !f.stalls && !f.vanishes }
func (f *fake) Info() Info {
	return Info{Name: fmt.Sprintf("%p", f), Kind: f.kind, Trusted: f.kind == Registry || f.isTrusted}
}
func (f *fake) Close()             { f.lab.unclosed.Add(-1) }
func (f *fake) Report(v Verdict)   { f.verdicts = append(f.verdicts, v) }
func (f *fake) was(v Verdict) bool { return slices.Contains(f.verdicts, v) }

func (f *fake) Open(ctx context.Context, r Range) (Stream, error) {
	if n := f.requests.Add(1); f.onOpen != nil {
		if err := f.onOpen(ctx, n, r); err != nil {
			return Stream{}, err
		}
	}
	if !retry.Sleep(ctx, f.latency) {
		return Stream{}, ctx.Err()
	}
	if err := f.fault(ctx); err != nil {
		return Stream{}, err
	}
	if f.maxOpen > 0 {
		time.Sleep(time.Duration(r.From >> 10)) // orders simultaneous requests, which the scheduler would do at random
		if f.open.Load() >= f.maxOpen {
			return Stream{}, &SourceError{Err: errors.New("429"), RetryAfter: time.Second}
		}
	}
	if f.ignoresRanges {
		r = Range{0, int64(len(f.lab.data))}
	}
	f.mostOpen.Store(max(f.mostOpen.Load(), f.open.Add(1)))
	body := &fakeBody{f, ctx, r.head(cmp.Or(f.sendsAtMost, r.Len()))}
	return Stream{ReadCloser: body, Range: r, IgnoresRanges: f.ignoresRanges}, nil
}

func (f *fake) fault(ctx context.Context) error {
	if f.sent.Load() < f.faultAt || !f.stalls && !f.vanishes {
		return nil
	}
	if f.hasFailed.Store(true); f.stalls {
		retry.Sleep(ctx, time.Minute)
		return os.ErrDeadlineExceeded
	}
	return net.ErrClosed
}

type fakeBody struct {
	*fake
	ctx  context.Context
	left Range
}

func (b *fakeBody) Close() error { b.open.Add(-1); return nil }

func (b *fakeBody) Read(p []byte) (int, error) {
	if err := b.fault(b.ctx); err != nil || b.left.Len() == 0 {
		return 0, cmp.Or(err, io.EOF)
	}
	rate, pause := b.rate, time.Duration(0)
	if b.shared {
		rate /= float64(b.open.Load())
	}
	r := b.left.head(min(int64(len(p)), bytesIn(20*ms, rate)))
	b.mu.Lock()
	if len(b.pauses) > 0 {
		pause, b.pauses, r = b.pauses[0], b.pauses[1:], r.head(2000)
	}
	b.mu.Unlock()
	if !retry.Sleep(b.ctx, pause+timeFor(r.Len(), rate)) {
		return 0, b.ctx.Err()
	}
	b.left.From = r.To
	n := copy(p, b.lab.data[r.From:r.To])
	if b.sent.Add(r.Len()) > b.faultAt && b.lies {
		p[n-1]++
	}
	return n, nil
}

// A lab is a download from fakes, and its store.
type lab struct {
	t        *testing.T
	policy   Policy
	pool     *Pool
	data     []byte
	registry *fake
	peers    []*fake
	unclosed atomic.Int64

	file     []byte
	progress Progress
	demand   Demand
	onWrite  func()
	began    time.Time
	served   time.Duration // when the readers had all they wanted, if that was before the digest matched
}

func newLab(t *testing.T, size int, registry *fake, peers ...*fake) *lab {
	l := &lab{t: t, policy: DefaultPolicy(), data: noise()[:size], registry: registry, peers: peers}
	l.pool, l.file, l.demand.Readers = NewPool(l.policy, 32), make([]byte, size), []Range{{0, int64(size)}}
	for _, f := range append([]*fake{registry}, peers...) {
		f.lab = l
	}
	return l
}

func (l *lab) job() Job {
	size := int64(len(l.data))
	return Job{
		Digest: digest.FromBytes(l.data), Size: size, Range: Range{0, size}, Store: l, Saved: l.progress,
		Registry: l.registry, Find: l.find,
		Note: func(s string) { l.t.Log(time.Since(l.began), s) }, Queued: func() func() { return func() {} },
	}
}

// run returns how long the job took.
func (l *lab) run(job Job) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Hour)
	defer cancel()
	job.Share, l.began = l.pool.Join("registry", fmt.Sprintf("%p", l)), time.Now()
	defer job.Share.Leave()
	l.unclosed.Add(1)
	err := Run(ctx, job, l.policy)
	if ctx.Err() != nil || l.unclosed.Load() != 0 || l.registry.open.Load() != 0 {
		l.t.Errorf("%v, with %d sources and %d streams open", err, l.unclosed.Load(), l.registry.open.Load())
	}
	if err == nil && job.Store == l && !bytes.Equal(l.file, l.data) {
		l.t.Error("wrong bytes were accepted")
	}
	return time.Since(l.began), err
}

func (l *lab) mustRun(within time.Duration) {
	l.t.Helper()
	if took, err := l.run(l.job()); err != nil || took > within {
		l.t.Errorf("%v after %s, want success within %s", err, took, within)
	}
}

func (l *lab) wantCopies(most float64) {
	l.t.Helper()
	if got := float64(l.registry.sent.Load()) / float64(len(l.data)); got > most {
		l.t.Errorf("the registry sent %.3f copies, want at most %.3f", got, most)
	}
}

func (l *lab) find(_ context.Context, what Search, _ int64) (found []Source) {
	for _, f := range l.peers {
		switch {
		case what == MoreHolders && f.kind != Holder, f.hasFailed.Load():
		case what != MoreHolders && (len(found) > 0 || f.was(Corrupt)):
		case what == FirstChoice && (f.was(Slow) || f.was(Suspect)):
		default:
			found = append(found, f)
		}
	}
	l.unclosed.Add(int64(len(found)))
	return found
}

func (l *lab) ReadAt(b []byte, off int64) (int, error) { return copy(b, l.file[off:]), nil }
func (l *lab) Wake() <-chan struct{}                   { return nil }

func (l *lab) Write(b []byte, off int64, now Progress) error {
	if len(l.progress.Have.within(Range{off, off + int64(len(b))})) > 0 {
		l.t.Errorf("byte %d is written twice", off)
	}
	copy(l.file[off:], b)
	if l.onWrite != nil {
		l.onWrite()
	}
	for _, r := range l.progress.Trusted.Missing(now.Trusted...) {
		if !l.registry.lies && !bytes.Equal(l.file[r.From:r.To], l.data[r.From:r.To]) {
			l.t.Errorf("readers see a peer's wrong bytes in %v", r)
		}
	}
	if l.progress = now; l.served == 0 && len(l.Demand().Readers) == 0 {
		l.served = time.Since(l.began)
	}
	return nil
}

func (l *lab) Discard(keep Set) error {
	l.progress = Progress{Have: keep, Trusted: keep}
	return nil
}

// Demand has readers that take each byte as soon as it is trusted.
func (l *lab) Demand() Demand {
	d := l.demand
	d.Readers = nil
	for _, r := range l.demand.Readers {
		if r.From = l.progress.Trusted.End(r.From); r.Len() > 0 {
			d.Readers = append(d.Readers, r)
		}
	}
	return d
}

func inVirtualTime(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}
