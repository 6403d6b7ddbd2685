package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// drainTimeout limits the wait for the end of a response whose content has been read.
const drainTimeout = 100 * time.Millisecond

// Blob opens the range [from, to) of a blob. If reading fails, the caller can request the rest. The reader occupies a
// download slot until it is closed.
func (c *Client) Blob(ctx context.Context, ref Ref, d digest.Digest, from, to int64) (io.ReadCloser, error) {
	release, err := c.acquireSlots(ctx, ref)
	if err != nil {
		return nil, err
	}
	res, err := c.requestBlob(ctx, ref, blobCall(d, nil), from, to)
	if err != nil {
		release()
		return nil, err
	}
	return c.openBody(ctx, res, from, to, release)
}

// HasBlob asks with a HEAD request whether ref's repository has the blob d. Like [Client.Head], it returns no error for
// an error status.
func (c *Client) HasBlob(ctx context.Context, ref Ref, d digest.Digest) (bool, error) {
	res, err := c.do(ctx, http.MethodHead, ref, "blobs", d.String(), http.Header{})
	if _, isStatus := errors.AsType[*response.Error](err); isStatus {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	discard(res)
	return true, nil
}

// acquireSlots waits until Config.PerHost and Config.InAll allow another download. Callers get their turns in order.
func (c *Client) acquireSlots(ctx context.Context, ref Ref) (release func(), err error) {
	r, err := c.routeOf(ref)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, err)
	}
	s := c.hostClient(r.server)
	if err := acquireSlot(ctx, s.transfers); err != nil {
		return nil, err
	}
	if err := acquireSlot(ctx, c.slots); err != nil {
		<-s.transfers
		return nil, err
	}
	return sync.OnceFunc(func() { <-c.slots; <-s.transfers }), nil
}

// openBody returns the range [from, to) from res. It calls release if it fails, or when the body is closed.
func (c *Client) openBody(
	ctx context.Context, res *http.Response, from, to int64, release func(),
) (io.ReadCloser, error) {
	c.transfers.Add(1)
	if c.limit != nil {
		res.Body = limitedBody{res.Body, ctx, c.limit}
	}
	b := &blobBody{
		ReadCloser: releasingBody{res.Body, release},
		c:          c,
		left:       to - from,
		isChunked:  len(res.TransferEncoding) > 0,
	}
	if err := b.seekTo(res, from); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// requestBlob requests a range of a blob, or the whole blob if the registry rejects range requests.
// ranged may be nil.
func (c *Client) requestBlob(ctx context.Context, ref Ref, call apiCall, from, to int64) (*http.Response, error) {
	if call.ranged != nil && call.ranged.isWhole(from, to) {
		call.header = http.Header{}
		return c.doCall(ctx, ref, call)
	}
	call.header = rangeHeader(from, to)
	res, err := c.doCall(ctx, ref, call)
	var statusErr *response.Error
	if errors.As(err, &statusErr) && !statusErr.IsRefusal() {
		switch statusErr.Status {
		case http.StatusBadRequest, http.StatusRequestedRangeNotSatisfiable, http.StatusNotImplemented:
			call.header = http.Header{}
			return c.doCall(ctx, ref, call)
		}
	}
	return res, err
}

func blobCall(d digest.Digest, ranged *rangeCall) apiCall {
	return apiCall{method: http.MethodGet, kind: "blobs", what: d.String(), ranged: ranged}
}

func rangeHeader(from, to int64) http.Header {
	return http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", from, to-1)}}
}

func acquireSlot(ctx context.Context, slots chan struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	default:
	}
	defer markQueued(ctx)()
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// A limitedBody applies the bandwidth limit. It waits after each read, which may fill only a little of its buffer.
type limitedBody struct {
	io.ReadCloser
	ctx   context.Context
	limit *rate.Limiter
}

func (b limitedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p[:min(len(p), b.limit.Burst())])
	if waitErr := b.limit.WaitN(b.ctx, n); waitErr != nil {
		return n, waitErr
	}
	return n, err
}

// blobBody reads a range of a blob from a response.
type blobBody struct {
	io.ReadCloser
	c         *Client
	left      int64
	isChunked bool
}

// seekTo checks that the response starts at offset from, or discards bytes up to that offset.
func (b *blobBody) seekTo(res *http.Response, from int64) error {
	if err := webPage(res); err != nil {
		return err
	}
	switch res.StatusCode {
	case http.StatusPartialContent:
		if at, ok := rangeStart(res.Header.Get("Content-Range")); !ok || at != from {
			return fmt.Errorf("%w: it sent the wrong range of a blob", api.ErrRegistryUnreachable)
		}
		return nil
	case http.StatusOK: // the registry ignored the Range header
		_, err := io.CopyN(io.Discard, b.ReadCloser, from)
		return err
	}
	return fmt.Errorf("%w: it answers %s when asked for a blob", api.ErrRegistryUnreachable, res.Status)
}

// rangeStart returns the start offset in a Content-Range value such as "bytes 5-9/10".
func rangeStart(s string) (int64, bool) {
	rest, ok := strings.CutPrefix(s, "bytes ")
	first, _, dash := strings.Cut(rest, "-")
	n, err := strconv.ParseInt(first, 10, 64)
	return n, ok && dash && err == nil && n >= 0
}

func (b *blobBody) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, io.EOF
	}
	p = p[:min(int64(len(p)), b.left)]
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	b.c.bytes.Add(uint64(n))
	if err == nil && b.left == 0 && b.isChunked {
		b.drain()
	}
	if err == io.EOF && b.left > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// drain reads the end of a chunked response, so that its connection can be reused. A failure costs only that.
func (b *blobBody) drain() {
	defer time.AfterFunc(drainTimeout, func() { _ = b.Close() }).Stop()
	_, _ = b.ReadCloser.Read(make([]byte, 1))
}
