package patchcache

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image/patch"
	"github.com/dockchains/dockchain/node/store/blobs"
)

const (
	// defaultWorkRate is the assumed speed of restoring, in units of [patch.Info.Work] per second, until it is measured.
	defaultWorkRate = 400e6
	// minWorkSample is the least work that is used to measure that.
	minWorkSample = 40e6
)

var errWrongLayer = errors.New("the patch gives another layer")

// A Restorer applies patches to stored layers, one at a time.
type Restorer struct {
	cache     *Cache
	disk      Disk
	scheduler *Scheduler

	mu   sync.Mutex
	rate float64 // the highest; after one measured under load, no update might measure it again
}

// NewRestorer returns a Restorer.
func NewRestorer(cache *Cache, disk Disk, scheduler *Scheduler) *Restorer {
	return &Restorer{cache: cache, disk: disk, scheduler: scheduler}
}

// TimeFor returns how long that much work takes on this machine.
func (r *Restorer) TimeFor(work int64) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Duration(float64(work) / cmp.Or(r.rate, defaultWorkRate) * float64(time.Second))
}

func (r *Restorer) record(work int64, took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if work >= minWorkSample && took > 0 {
		r.rate = max(r.rate, float64(work)/took.Seconds())
	}
}

// Fits reports whether there is enough free disk space to restore a chain.
func (r *Restorer) Fits(chain []Step) bool {
	var most int64
	for _, s := range chain {
		most = max(most, s.Scratch+s.TargetSize)
	}
	return SizeOf(chain)+most <= r.disk.ScratchAvailable()
}

// A Base is a layer that is being prepared for a patch, in the background. It fails if the disk needs its space.
type Base struct {
	restorer *Restorer
	cancel   context.CancelCauseFunc
	ready    chan struct{}
	closed   chan struct{}

	mu      sync.Mutex // held during Restore, which reads the scratch files
	scratch *blobs.Scratch
	opened  *patch.Base
	took    time.Duration
	err     error // set if opened cannot be used, or no longer
}

// Prepare begins to inflate the stored layer d, once no other Base is open. The caller must close it.
func (r *Restorer) Prepare(d digest.Digest) *Base {
	return r.prepare(func() (*os.File, error) { return r.cache.layers.Open(d) })
}

// PrepareFile is Prepare for a layer in the middle of a chain.
func (r *Restorer) PrepareFile(path string) *Base {
	return r.prepare(func() (*os.File, error) { return os.Open(path) })
}

func (r *Restorer) prepare(openLayer func() (*os.File, error)) *Base {
	ctx, cancel := context.WithCancelCause(context.Background())
	b := &Base{restorer: r, cancel: cancel, ready: make(chan struct{}), closed: make(chan struct{})}
	go func() {
		defer close(b.closed)
		b.run(ctx, openLayer)
	}()
	return b
}

// run inflates the base, and keeps it until ctx ends or the disk needs the space.
func (b *Base) run(ctx context.Context, openLayer func() (*os.File, error)) {
	release, err := acquire(ctx, b.restorer.scheduler.restoring)
	if err != nil {
		b.err = err
		close(b.ready)
		return
	}
	defer release()
	b.scratch, ctx = b.restorer.disk.NewScratch(ctx)
	defer b.scratch.Release()
	err = b.inflate(ctx, openLayer)
	b.err = err
	close(b.ready)
	if err != nil {
		return
	}
	<-ctx.Done()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.opened.Close()
	b.err = context.Cause(ctx)
}

func (b *Base) inflate(ctx context.Context, openLayer func() (*os.File, error)) error {
	f, layer, err := open(openLayer())
	if err != nil {
		return err
	}
	defer f.Close()
	began := time.Now()
	b.opened, err = patch.OpenBase(ctx, patch.Workspace{Dir: b.restorer.disk.StagingDir(), Grow: b.scratch.Grow}, layer)
	b.took = time.Since(began)
	return err
}

// Restore writes the target of s to a new file at path, and verifies it. It fails if that takes longer than patience, not
// counting the wait for its turn. It may be called once.
func (b *Base) Restore(ctx context.Context, s Step, saved io.ReaderAt, path string, patience time.Duration) error {
	defer context.AfterFunc(ctx, func() { b.cancel(context.Cause(ctx)) })()
	<-b.ready
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err != nil {
		return b.err
	}
	defer time.AfterFunc(patience, func() { b.cancel(errors.New("restoring the layer takes too long")) }).Stop()
	_ = os.Remove(path) // it may be the base, which is inflated by now
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	began, hash := time.Now(), digest.SHA256.Digester()
	out := bufio.NewWriterSize(io.MultiWriter(scratchWriter{f, b.scratch}, hash.Hash()), 64<<10)
	err = b.opened.Restore(out, s.TargetSize, io.NewSectionReader(saved, 0, s.Size))
	if err := errors.Join(err, out.Flush(), f.Close()); err != nil {
		_ = os.Remove(path) // a write may be waiting for the space; on failure, garbage collection removes it
		return err
	}
	if hash.Digest() != s.Target {
		return errWrongLayer
	}
	b.restorer.record(s.Work, b.took+time.Since(began))
	return nil
}

// Close frees the scratch files, and gives the next Base its turn.
func (b *Base) Close() {
	b.cancel(nil)
	<-b.closed
}
