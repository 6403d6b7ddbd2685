package errdefs

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/node/upstream"
)

// Hints for failed requests to upstream registries.
const (
	loginHint = "log in to that registry with docker login, on the node's machine and as the user that runs the node"

	unreachableHint = "check that the node's machine can reach that registry, or set a proxy with " +
		"dockchain run --proxy; dockchain pulls shows its answers"
	privateAddressHint = "if you trust that registry with this host, " +
		"add private_hosts to the node's config.toml as the message shows, and restart the node"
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
