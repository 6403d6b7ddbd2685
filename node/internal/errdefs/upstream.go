package errdefs

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/upstream"
)

// UpstreamError wraps an error from an upstream registry in the matching sentinel of this package.
func UpstreamError(err error) error {
	switch {
	case errors.Is(err, upstream.ErrNotFound):
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	case errors.Is(err, upstream.ErrDenied):
		return fmt.Errorf("%w: %w", ErrUpstreamDenied, err)
	case errors.Is(err, upstream.ErrRateLimited):
		return fmt.Errorf("%w: %w", ErrUpstreamLimited, err)
	case errors.Is(err, context.Canceled):
		return err
	}
	return fmt.Errorf("%w: %w", ErrUpstream, err)
}
