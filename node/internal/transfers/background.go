package transfers

import (
	"context"
	"slices"
)

type backgroundKey struct{}

// WithBackground is for what no client waits for: it stands back while clients pull, and is on no pull's account.
func WithBackground(ctx context.Context) context.Context {
	return context.WithValue(ctx, backgroundKey{}, true)
}

// IsBackground reports whether a context is that of something that stands back.
func IsBackground(ctx context.Context) bool { return ctx.Value(backgroundKey{}) != nil }

// HasActiveClients reports whether clients are taking images from here now.
func (p *PullList) HasActiveClients() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.list, func(o *TrackedPull) bool { return o.progress.requests > 0 })
}

// UntrackedTransfer is a transfer that belongs to no pull.
func (p *PullList) UntrackedTransfer(repo string) *PullTransfer {
	return &PullTransfer{list: p, registry: RegistryOf(repo)}
}
