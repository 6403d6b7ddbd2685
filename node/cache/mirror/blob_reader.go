package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// heldUpTimeout is how long a client waits for bytes while another registry's download has the partial file.
const heldUpTimeout = 2 * time.Second

// A blobReader reads a blob that is not stored yet. It normally follows the shared download, which writes the blob to
// the store for all clients. If there is none, or if that cannot serve this client (the disk may be full), it runs a
// download of its own through memory.
type blobReader struct {
	blobRequest
	ctx       context.Context
	off       int64
	expected  blobfetch.Set
	isHeldUp  func() bool // see layerDownload.isHeldUp; nil after the first byte
	sendsFile bool        // see Puller.maySendFile

	// mu guards changes of shared and own, because Unseen reads them from another goroutine.
	mu     sync.Mutex
	shared arrivingBlob
	own    *memoryDownload
}

// An arrivingBlob reads a blob while the shared download writes it. [transfers.Transfers.OpenPartial] returns one.
type arrivingBlob interface {
	transfers.Content
	ExpectRange(from, to int64)
	Await(context.Context) error
	NextSection() (*os.File, int64, error)
	Skip() (int64, error)
	Unseen() int64
}

func (r *blobReader) Size() int64 { return r.desc.Size }

// ExpectRange tells the download that the client will read the blob's bytes in [from, to).
func (r *blobReader) ExpectRange(from, to int64) {
	r.expected = r.expected.With(blobfetch.Range{From: from, To: to})
	if r.shared != nil {
		r.shared.ExpectRange(from, to)
	}
}

func (r *blobReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.off
	case io.SeekEnd:
		offset += r.desc.Size
	}
	if offset < 0 {
		return 0, fmt.Errorf("%w: seeking before the first byte", api.ErrBadRequest)
	}
	if r.off = offset; r.shared != nil {
		return r.shared.Seek(offset, io.SeekStart)
	}
	return offset, nil
}

// Unseen returns a number that grows while bytes arrive that the client may not read yet, such as unverified ones. The
// local registry uses it to tell a busy download from a stalled one. It is 0 if r follows no download.
func (r *blobReader) Unseen() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.shared != nil:
		return r.shared.Unseen()
	case r.own != nil:
		return r.own.window.Untrusted() + r.own.unseen.Load()
	}
	return 0
}

// Await waits until something can be read.
func (r *blobReader) Await(ctx context.Context) error {
	for r.shared != nil && r.off < r.desc.Size {
		waiting, cancel := context.WithTimeout(ctx, heldUpTimeout)
		err := r.shared.Await(waiting)
		isLate := err != nil && waiting.Err() != nil
		switch cancel(); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case isLate && r.isHeldUp != nil && r.isHeldUp():
			_ = r.Close() // read-only
		case !isLate && !r.leavesShared(err):
			r.isHeldUp = nil
			return err
		}
	}
	if r.off >= r.desc.Size {
		return nil
	}
	_, err := r.readOwn(ctx, nil)
	return err
}

func (r *blobReader) Read(b []byte) (n int, err error) {
	if r.off >= r.desc.Size {
		return 0, io.EOF
	}
	if r.shared != nil && r.isHeldUp != nil {
		_ = r.Await(r.ctx) // the read returns the same error
	}
	if r.shared != nil {
		n, err = r.shared.Read(b)
	}
	if r.shared == nil || r.leavesShared(err) {
		n, err = r.readOwn(r.ctx, b)
	}
	r.off += int64(n)
	return n, err
}

// NextSection waits for the next bytes of the blob, and returns a file from which they can be sent with sendfile, and
// their number. It returns a nil file if the caller must use Read instead.
func (r *blobReader) NextSection() (*os.File, int64, error) {
	if !r.sendsFile || r.shared == nil || r.isHeldUp != nil || r.off >= r.desc.Size {
		return nil, 0, nil
	}
	f, n, err := r.shared.NextSection()
	if hasLeft := r.leavesShared(err); hasLeft {
		return nil, 0, nil
	}
	return f, n, err
}

// maySendFile reports whether who may get a partial file through sendfile. The kernel reads the file's pages long after
// the access check, and an early start may have overwritten them with a private layer by then. So sendfile is only for
// a client that may read any private layer anyway: it may use the node's logins, no client can bring its own, and no
// repository is restricted.
func (p *Puller) maySendFile(who access.Requester) bool {
	return who.Role == access.Local && !p.deps.RelaysLogins && len(p.deps.Restricted.All()) == 0
}

// Skip advances past the bytes that have been stored, without copying them, and returns their number. If the requester
// may not read the stored blob, or if r follows no shared download, Skip reads and discards the bytes instead. A whole
// download from the registry then proves the stored blob.
func (r *blobReader) Skip() (int64, error) {
	if r.shared != nil {
		n, err := r.shared.Skip()
		if r.off += n; !errors.Is(err, access.ErrWithheld) {
			return n, err
		}
		r.off, _ = 0, r.Close()
	}
	return io.Copy(io.Discard, r)
}

// leavesShared stops following the shared download if that has failed because of a problem on this node, such as a full
// disk. err is the download's error. It reports whether r has left, so that the caller must read through memory.
func (r *blobReader) leavesShared(err error) bool {
	if r.ctx.Err() != nil || !isLocalError(err) {
		return false
	}
	level := slog.LevelWarn
	if api.IsFull(err) && r.puller.deps.Layers.Suffices() {
		level = slog.LevelDebug
	}
	if !errors.Is(err, access.ErrWithheld) {
		r.puller.log.Log(r.ctx, level, "passing on a blob without saving it", "digest", r.desc.Digest, "from", r.off, "err", err)
	}
	_ = r.Close() // read-only
	return true
}

func (r *blobReader) readOwn(ctx context.Context, b []byte) (int, error) {
	if r.own == nil || !r.own.window.Continues(r.off) {
		_ = r.Close() // read-only
		wanted := blobfetch.Range{From: r.off, To: r.desc.Size}
		if end := r.expected.End(r.off); end > r.off {
			wanted.To = end
		}
		own := r.startInMemory(r.ctx, wanted)
		r.mu.Lock()
		r.own = own
		r.mu.Unlock()
	}
	return r.own.window.Read(ctx, b, r.off)
}

// Close leaves the download that r follows. A later read would start one of its own.
func (r *blobReader) Close() error {
	r.mu.Lock()
	shared, own := r.shared, r.own
	r.shared, r.own = nil, nil
	r.mu.Unlock()
	if own != nil {
		own.close()
	}
	if shared != nil {
		return shared.Close()
	}
	return nil
}

// isLocalError reports whether a download failed because of a problem on this node, such as a full disk.
func isLocalError(err error) bool {
	return err != nil && !isUpstreamError(err) && !errors.Is(err, api.ErrTimeout) &&
		!errors.Is(err, api.ErrOffline) && !errors.Is(err, context.Canceled) && !errors.Is(err, swarmdefs.ErrWrongContent)
}
