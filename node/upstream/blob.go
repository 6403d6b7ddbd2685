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

	"github.com/opencontainers/go-digest"
)

// Blob opens the range [from, to) of a blob. If reading fails, the caller can request the rest. The reader occupies a
// download slot until it is closed.
func (c *Client) Blob(ctx context.Context, ref Ref, d digest.Digest, from, to int64) (io.ReadCloser, error) {
	r, err := c.routeOf(ref)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	s := c.hostClient(r.server)
	if err := acquireSlot(ctx, s.transfers); err != nil {
		return nil, err
	}
	if err := acquireSlot(ctx, c.slots); err != nil {
		<-s.transfers
		return nil, err
	}
	leave := func() { <-c.slots; <-s.transfers }
	res, err := c.requestBlob(ctx, ref, d, from, to)
	if err != nil {
		leave()
		return nil, err
	}
	c.transfers.Add(1)
	b := &blobBody{ctx: ctx, c: c, ReadCloser: res.Body, left: to - from, release: sync.OnceFunc(leave)}
	if err := b.seekTo(res, from); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

// requestBlob requests a range of a blob, or the whole blob if the registry rejects range requests.
func (c *Client) requestBlob(ctx context.Context, ref Ref, d digest.Digest, from, to int64) (*http.Response, error) {
	part := http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", from, to-1)}}
	res, err := c.do(ctx, http.MethodGet, ref, "blobs", d.String(), part)
	var statusErr *statusError
	if errors.As(err, &statusErr) {
		switch statusErr.code {
		case http.StatusBadRequest, http.StatusRequestedRangeNotSatisfiable, http.StatusNotImplemented:
			return c.do(ctx, http.MethodGet, ref, "blobs", d.String(), http.Header{})
		}
	}
	return res, err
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

// blobBody reads a range of a blob from a response, applying the bandwidth limit.
type blobBody struct {
	io.ReadCloser
	ctx     context.Context
	c       *Client
	left    int64
	release func()
}

// seekTo checks that the response starts at offset from, or discards bytes up to that offset.
func (b *blobBody) seekTo(res *http.Response, from int64) error {
	if err := webPage(res); err != nil {
		return err
	}
	switch res.StatusCode {
	case http.StatusPartialContent:
		if at, ok := rangeStart(res.Header.Get("Content-Range")); !ok || at != from {
			return fmt.Errorf("%w: it sent the wrong range of a blob", ErrUnreachable)
		}
		return nil
	case http.StatusOK: // the registry ignored the Range header
		_, err := io.CopyN(io.Discard, b.ReadCloser, from)
		return err
	}
	return fmt.Errorf("%w: it answers %s when asked for a blob", ErrUnreachable, res.Status)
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
	if l := b.c.limit; l != nil && len(p) > 0 {
		p = p[:min(len(p), l.Burst())]
		if err := l.WaitN(b.ctx, len(p)); err != nil {
			return 0, err
		}
	}
	n, err := b.ReadCloser.Read(p)
	b.left -= int64(n)
	b.c.bytes.Add(uint64(n))
	if err == io.EOF && b.left > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (b *blobBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
