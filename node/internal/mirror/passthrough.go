package mirror

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash"
	"io"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// isLocalError reports whether a download failed because of a problem on this node, such as a full disk. The registry
// may still be able to serve the blob.
func isLocalError(err error) bool {
	return err != nil && !isUpstreamError(err) && !errors.Is(err, errdefs.ErrTimeout) && !errors.Is(err, errdefs.ErrOffline) &&
		!errors.Is(err, context.Canceled) && !errors.Is(err, swarm.ErrWrongContent)
}

// fallbackReader reads a blob while it is downloaded into the store. If the download fails because of a local error,
// the reader streams the rest directly from the registry.
type fallbackReader struct {
	mu sync.Mutex // guards changes of Content against Unseen
	transfers.Content
	ctx             context.Context
	openPassthrough func(off int64) *passthroughReader // opens the blob at the registry; nil once it has been used
	isHeldUp        func() bool                        // see layerDownload.isHeldUp; nil after the first byte
}

// heldUpTimeout is how long a client waits for bytes while another registry's download has the partial file.
const heldUpTimeout = 2 * time.Second

// Await waits until something can be read.
func (k *fallbackReader) Await(ctx context.Context) error {
	c, ok := k.Content.(interface{ Await(context.Context) error })
	for ok {
		waiting, cancel := context.WithTimeout(ctx, heldUpTimeout)
		err := c.Await(waiting)
		isLate := err != nil && waiting.Err() != nil
		if cancel(); ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if !isLate {
			k.isHeldUp = nil
			return err
		}
		if k.isHeldUp != nil && k.isHeldUp() {
			off, err := k.Seek(0, io.SeekCurrent)
			k.passOn(off)
			return err
		}
	}
	return nil
}

// passOn continues from offset off with the registry alone.
func (k *fallbackReader) passOn(off int64) *passthroughReader {
	rest := k.openPassthrough(off)
	_ = k.Content.Close() // read-only
	k.mu.Lock()
	defer k.mu.Unlock()
	k.Content, k.openPassthrough, k.isHeldUp = rest, nil, nil
	return rest
}

// Unseen returns the number of downloaded bytes that are withheld from the client until they are verified.
func (k *fallbackReader) Unseen() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	if c, ok := k.Content.(interface{ Unseen() int64 }); ok {
		return c.Unseen()
	}
	return 0
}

// Skip advances past the available data and returns the number of bytes skipped. If the blob is being streamed from
// the registry without being stored, it reads and discards the rest of the blob.
func (k *fallbackReader) Skip() (int64, error) {
	if c, ok := k.Content.(interface{ Skip() (int64, error) }); ok {
		if n, err := c.Skip(); !errors.Is(err, access.ErrWithheld) {
			return n, err
		}
		k.passOn(0)
	}
	return io.Copy(io.Discard, k.Content)
}

func (k *fallbackReader) Read(b []byte) (int, error) {
	if k.isHeldUp != nil {
		_ = k.Await(k.ctx) // Read returns the same error
	}
	n, err := k.Content.Read(b)
	if n > 0 || k.openPassthrough == nil || k.ctx.Err() != nil || !isLocalError(err) || errors.Is(err, io.EOF) {
		return n, err
	}
	off, serr := k.Seek(0, io.SeekCurrent)
	if serr != nil {
		return 0, err
	}
	if rest := k.passOn(off); !errors.Is(err, access.ErrWithheld) {
		rest.puller.log.Warn("passing on a blob without saving it", "digest", rest.desc.Digest, "from", off, "err", err)
	}
	return k.Content.Read(b)
}

// passthroughReader streams a blob from an upstream registry to one client, without storing it.
type passthroughReader struct {
	ctx    context.Context
	puller *Puller
	who    access.Requester
	ref    upstream.Ref // the blob's registry, repository and digest
	desc   image.Descriptor
	off    int64
	pull   *transfers.TrackedPull // entry in the list of recent pulls; nil if there is none

	body       io.ReadCloser
	onBodyDone func()        // stops timing the pull's download from the registry
	r          *bufio.Reader // buffers body
	bodyOffset int64         // blob offset of the next byte in r

	hash   hash.Hash      // hash of the blob's prefix read so far
	origin *access.Origin // of all responses so far; nil before the first
	hashed int64          // number of bytes hashed
}

func (p *Puller) openPassthrough(
	ctx context.Context, who access.Requester, ref upstream.Ref, want image.Descriptor, off int64, pull *transfers.TrackedPull,
) *passthroughReader {
	h := want.Digest.Algorithm().Hash()
	return &passthroughReader{ctx: ctx, puller: p, who: who, ref: ref, desc: want, off: off, pull: pull, hash: h}
}

func (u *passthroughReader) Size() int64 { return u.desc.Size }

func (u *passthroughReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += u.off
	case io.SeekEnd:
		offset += u.desc.Size
	}
	if offset < 0 {
		return 0, fmt.Errorf("%w: seeking before the first byte", errdefs.ErrBadRequest)
	}
	u.off = offset
	return offset, nil
}

func (u *passthroughReader) Close() error {
	if u.body == nil {
		return nil
	}
	err := u.body.Close()
	u.onBodyDone()
	u.body = nil
	return err
}

func (u *passthroughReader) Read(b []byte) (int, error) {
	if u.off >= u.desc.Size {
		return 0, io.EOF
	}
	for tries := 1; ; tries++ {
		n, err := u.readOnce(b)
		if n > 0 {
			return u.account(b[:n])
		}
		if err == nil {
			continue
		}
		_ = u.Close() // the next try sends a new request
		if tries >= upstreamTries || u.ctx.Err() != nil || isPermanent(err) {
			return 0, explainDenial(u.who, u.ref.Name(), errdefs.UpstreamError(err))
		}
		if !retry.Sleep(u.ctx, time.Duration(tries)*200*time.Millisecond) {
			return 0, context.Cause(u.ctx)
		}
	}
}

func (u *passthroughReader) readOnce(b []byte) (int, error) {
	if u.body != nil && u.bodyOffset == u.off+1 && u.r.UnreadByte() == nil {
		u.bodyOffset-- // avoids a new request after a one-byte peek
	}
	if u.body != nil && u.bodyOffset != u.off {
		_ = u.Close()
	}
	if u.body == nil {
		list := u.puller.deps.Transfers.PullList
		queued := func() func() { return list.StartPhase(u.pull, transfers.PhaseQueue) }
		ctx := upstream.WithQueue(u.ctx, queued)
		body, origin, err := u.puller.requestBlob(ctx, u.who, u.ref, u.desc.Digest, u.off, u.desc.Size)
		if err != nil {
			return 0, err
		}
		if u.origin != nil {
			origin = access.Mix(*u.origin, origin)
		}
		u.origin = &origin
		u.onBodyDone = list.StartPhase(u.pull, transfers.PhaseRegistry)
		u.body, u.r, u.bodyOffset = body, bufio.NewReaderSize(body, 64<<10), u.off
	}
	return u.r.Read(b)
}

// account counts and hashes the bytes just read. If they complete the blob and the digest does not match, it returns
// an error, so that a client reading from the start never receives a complete corrupt blob.
func (u *passthroughReader) account(b []byte) (int, error) {
	n := int64(len(b))
	if u.off <= u.hashed && u.off+n > u.hashed {
		_, _ = u.hash.Write(b[u.hashed-u.off:]) // hash writes never fail
		u.hashed = u.off + n
		if u.hashed == u.desc.Size && fmt.Sprintf("%x", u.hash.Sum(nil)) != u.desc.Digest.Encoded() {
			return 0, fmt.Errorf("%w: %w", errdefs.ErrUpstream, swarm.ErrWrongContent)
		}
		if u.hashed == u.desc.Size && u.puller.hasLayer(u.desc) {
			u.puller.addOrigin(u.desc.Digest, *u.origin) // the download proves the stored copy
		}
	}
	u.off += n
	u.bodyOffset = u.off
	u.puller.upstreamStats.bytes.Add(n)
	if s := (transfers.Sources{Upstream: n}); u.pull != nil {
		u.puller.deps.Transfers.PullList.AddBytes(u.pull, s)
	} else {
		u.puller.deps.Transfers.PullList.AddDocumentBytes(u.ref.Name(), s)
	}
	return int(n), nil
}

// isPermanent reports whether retrying a registry request would give the same error.
func isPermanent(err error) bool {
	return errors.Is(err, upstream.ErrNotFound) || errors.Is(err, upstream.ErrDenied) || errors.Is(err, upstream.ErrRateLimited)
}
