package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Document downloads and verifies a small blob of at most max bytes. Unlike Blob, it does not queue behind running
// layer downloads.
func (c *Client) Document(ctx context.Context, ref Ref, d digest.Digest, max int64) ([]byte, error) {
	var firstFailure time.Time
	for {
		res, err := c.do(ctx, http.MethodGet, ref, "blobs", d.String(), http.Header{})
		if err != nil {
			return nil, err
		}
		b, err := readDocument(res, d, max)
		firstFailure = cmp.Or(firstFailure, time.Now())
		pause, mayRetry := retry.Within(retry.RequestBudget, time.Since(firstFailure))
		if err == nil || errors.Is(err, image.ErrTooLarge) || !mayRetry || c.policy.skipsRetries {
			return b, err
		}
		if !retry.Sleep(ctx, pause) {
			return nil, err
		}
	}
}

func readDocument(res *http.Response, d digest.Digest, max int64) ([]byte, error) {
	defer res.Body.Close()
	if err := webPage(res); err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.LimitReader(res.Body, max+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: reading %s: %w", api.ErrRegistryUnreachable, d, err)
	case int64(len(b)) > max:
		return nil, fmt.Errorf("%w: %w: %s has more than %d bytes", api.ErrRegistryUnreachable, image.ErrTooLarge, d, max)
	case d.Algorithm().FromBytes(b) != d:
		return nil, fmt.Errorf("%w: it sent something else instead of %s", api.ErrRegistryUnreachable, d)
	}
	return b, nil
}
