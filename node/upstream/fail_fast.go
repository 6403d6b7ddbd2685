package upstream

import (
	"context"
	"errors"
	"net"

	"github.com/dockchains/dockchain/node/api"
)

type failFastKey struct{}

// Promptly returns a context whose requests fail fast: they neither retry nor wait for rate limits. It is for callers
// that have a stale result to fall back on.
func Promptly(ctx context.Context) context.Context {
	return context.WithValue(ctx, failFastKey{}, true)
}

// IsPrompt reports whether ctx comes from [Promptly].
func IsPrompt(ctx context.Context) bool { return ctx.Value(failFastKey{}) != nil }

// IsAway reports whether err means that the registry did not respond at all, because connecting failed or the request
// timed out. An error response does not count.
func IsAway(err error) bool {
	if errors.Is(err, api.ErrRegistryDenied) {
		return false // this node refused to connect
	}
	var unknown *net.DNSError
	if errors.As(err, &unknown) && unknown.IsNotFound {
		return false // there is no such host
	}
	var late net.Error
	return isDial(err) || (errors.As(err, &late) && late.Timeout())
}
