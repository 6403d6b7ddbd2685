package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// Document downloads and verifies a small blob of at most max bytes. Unlike Blob, it does not queue behind running
// layer downloads.
func (c *Client) Document(ctx context.Context, ref Ref, d digest.Digest, max int64) ([]byte, error) {
	for tries := 1; ; tries++ {
		b, err := c.document(ctx, ref, d, max)
		final := errors.Is(err, ErrNotFound) || errors.Is(err, ErrDenied) || errors.Is(err, ErrRateLimited) || errors.Is(err, image.ErrTooLarge)
		if err == nil || final || tries >= maxTries || ctx.Err() != nil {
			return b, err
		}
	}
}

func (c *Client) document(ctx context.Context, ref Ref, d digest.Digest, max int64) ([]byte, error) {
	res, err := c.do(ctx, http.MethodGet, ref, "blobs", d.String(), http.Header{})
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if err := webPage(res); err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, max+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: reading %s: %w", ErrUnreachable, d, err)
	case int64(len(b)) > max:
		return nil, fmt.Errorf("%w: %w: %s has more than %d bytes", ErrUnreachable, image.ErrTooLarge, d, max)
	case d.Algorithm().FromBytes(b) != d:
		return nil, fmt.Errorf("%w: it sent something else instead of %s", ErrUnreachable, d)
	}
	return b, nil
}
