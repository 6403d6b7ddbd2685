package snapshotter

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image/layerindex"
)

// abandonedAfter is how long passes are kept after containerd's last request about their pull, and after the last byte
// of their downloads.
const abandonedAfter = time.Minute

// A contentStore reads containerd's blobs. [Content] implements it.
type contentStore interface {
	// pulledLayers returns the layer with a chain ID, and those above it, of the newest image that has it. It fails
	// for an image of a 32-bit platform.
	pulledLayers(ctx context.Context, namespace, chain string) ([]ocispec.Descriptor, error)
	// follow waits for the download of a blob to begin. Reads wait for its bytes.
	follow(ctx context.Context, namespace string, blob ocispec.Descriptor) (io.ReadCloser, error)
	OpenBlob(ctx context.Context, namespace string, blob ocispec.Descriptor) (io.ReadCloser, error)
}

// passes turns blobs into tars. containerd applies one layer at a time, and only after its download. So passes begin
// earlier: for all missing layers of an image, when containerd prepares the snapshot of the first.
type passes struct {
	dir     string
	store   contentStore
	newLoop func(path string) *os.File
	slots   chan struct{} // limits the passes that began early and are running
	running sync.WaitGroup

	mu         sync.Mutex
	waiting    map[passKey]*pass // those that nobody has taken
	prepared   map[string]bool   // snapshots that await Apply, by key; true if their layer had to be downloaded
	isBypassed bool              // containerd has unpacked its last download with another differ
}

type passKey struct {
	namespace string
	blob      digest.Digest
}

// A pass makes one tar. Its results are valid once done is closed.
type pass struct {
	cancel    func()
	idle      *time.Timer // shared by the passes of a pull
	isReading atomic.Bool
	done      chan struct{}
	tar       Tar
	err       error
}

// newPasses returns passes that write to dir. It deletes what a crash has left there.
func newPasses(dir string, store contentStore, newLoop func(path string) *os.File) (*passes, error) {
	p := &passes{
		dir:      dir,
		store:    store,
		newLoop:  newLoop,
		slots:    make(chan struct{}, min(max(runtime.GOMAXPROCS(0), 3), 8)),
		waiting:  map[passKey]*pass{},
		prepared: map[string]bool{},
	}
	return p, errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700))
}

// begin notes that containerd has prepared the snapshot key for the layer with a chain ID.
func (ps *passes) begin(ctx context.Context, key, namespace, chain string) {
	ps.mu.Lock()
	ps.prepared[key] = true
	isBypassed := ps.isBypassed
	ps.mu.Unlock()
	if isBypassed {
		return
	}
	layers, _ := ps.store.pulledLayers(ctx, namespace, chain) // without them, each pass begins with take
	isStored := len(layers) > 0 && ps.isStored(ctx, namespace, layers[0])
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.prepared[key] = !isStored
	var idle *time.Timer
	idle = time.AfterFunc(abandonedAfter, func() { ps.discard(func(p *pass) bool { return p.idle == idle }) })
	for _, blob := range layers {
		key := passKey{namespace, blob.Digest}
		if ps.waiting[key] != nil || !isPlainLayer(blob.MediaType) {
			continue
		}
		ctx, cancel := context.WithCancel(context.Background())
		p := &pass{cancel: cancel, idle: idle, done: make(chan struct{})}
		ps.waiting[key] = p
		ps.running.Go(func() {
			defer close(p.done)
			p.tar, p.err = ps.runEarly(ctx, p, namespace, blob)
		})
	}
}

func (ps *passes) isStored(ctx context.Context, namespace string, blob ocispec.Descriptor) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	r, err := ps.store.OpenBlob(ctx, namespace, blob)
	if err == nil {
		_ = r.Close() // read-only
	}
	return err == nil
}

func (ps *passes) runEarly(ctx context.Context, p *pass, namespace string, blob ocispec.Descriptor) (Tar, error) {
	r, err := ps.store.follow(ctx, namespace, blob)
	if err != nil {
		return Tar{}, err
	}
	defer r.Close()
	select {
	case ps.slots <- struct{}{}:
		defer func() { <-ps.slots }()
	case <-ctx.Done():
		return Tar{}, ctx.Err()
	}
	p.isReading.Store(true)
	return ps.write(ctx, namespace, blob, io.TeeReader(r, timerReset{p.idle}))
}

// A timerReset restarts its timer at each write.
type timerReset struct{ *time.Timer }

func (t timerReset) Write(b []byte) (int, error) {
	t.Reset(abandonedAfter)
	return len(b), nil
}

func (ps *passes) write(ctx context.Context, namespace string, blob ocispec.Descriptor, r io.Reader) (Tar, error) {
	f, err := os.CreateTemp(ps.dir, "")
	if err != nil {
		return Tar{}, err
	}
	t := Tar{Path: f.Name(), Blob: blob, Namespace: namespace, Loop: ps.newLoop(f.Name())}
	t.Tar, err = layerindex.Inflate(ctx, f, r, blob.Digest, math.MaxInt64)
	if err := errors.Join(err, f.Close()); err != nil {
		t.discard()
		return Tar{}, err
	}
	return t, nil
}

// hasBegun reports whether a pass for blob awaits take.
func (ps *passes) hasBegun(namespace string, blob digest.Digest) bool {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return ps.waiting[passKey{namespace, blob}] != nil
}

// take returns the tar of a blob that containerd has. The caller discards it.
func (ps *passes) take(ctx context.Context, namespace string, blob ocispec.Descriptor) (Tar, error) {
	r, err := ps.store.OpenBlob(ctx, namespace, blob) // a pass may have followed the download of another namespace
	if err != nil {
		return Tar{}, err
	}
	defer r.Close()
	key := passKey{namespace, blob.Digest}
	ps.mu.Lock()
	p := ps.waiting[key]
	delete(ps.waiting, key)
	ps.mu.Unlock()
	if p == nil {
		return ps.write(ctx, namespace, blob, r)
	}
	defer p.cancel()
	defer context.AfterFunc(ctx, p.cancel)()
	if !p.isReading.Load() { // it must not wait for the downloads of other layers
		p.cancel()
	}
	<-p.done
	p.idle.Reset(abandonedAfter)
	if p.err != nil { // containerd may have begun its download again
		return ps.write(ctx, namespace, blob, io.TeeReader(r, timerReset{p.idle}))
	}
	return p.tar, nil
}

// noteApply notes that containerd uses this differ for the snapshot key.
func (ps *passes) noteApply(key string) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	delete(ps.prepared, key)
	ps.isBypassed = false
}

// noteEnd notes that the active snapshot key was committed or removed. A commit without Apply ends all passes. Only
// a download shows how pulls are unpacked: containerd 2.4 unpacks a stored pause image with its default differ.
func (ps *passes) noteEnd(key string, isCommitted bool) {
	ps.mu.Lock()
	wasDownloaded, awaitsApply := ps.prepared[key]
	isBypassed := isCommitted && awaitsApply
	ps.isBypassed = ps.isBypassed || (isBypassed && wasDownloaded)
	delete(ps.prepared, key)
	ps.mu.Unlock()
	ps.discard(func(*pass) bool { return isBypassed })
}

// discard ends the waiting passes that match, and removes their tars in the background.
func (ps *passes) discard(match func(*pass) bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	for key, p := range ps.waiting {
		if !match(p) {
			continue
		}
		delete(ps.waiting, key)
		p.cancel()
		ps.running.Go(func() {
			<-p.done
			p.tar.discard()
		})
	}
}

func (ps *passes) close() {
	ps.discard(func(*pass) bool { return true })
	ps.running.Wait()
}
