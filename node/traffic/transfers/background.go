package transfers

import (
	"context"
	"slices"
)

type backgroundKey struct{}

// WithBackground marks ctx as background work, which yields to client pulls and is not counted towards any pull.
func WithBackground(ctx context.Context) context.Context {
	return context.WithValue(ctx, backgroundKey{}, true)
}

// IsBackground reports whether ctx comes from [WithBackground].
func IsBackground(ctx context.Context) bool { return ctx.Value(backgroundKey{}) != nil }

// HasActiveClients reports whether any registry client is reading a blob now.
func (p *PullList) HasActiveClients() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.list, func(o *TrackedPull) bool { return o.progress.requests > 0 })
}

// UntrackedTransfer returns a PullTransfer for a download from repo that is not attributed to any client's pull.
func (p *PullList) UntrackedTransfer(repo string) *PullTransfer {
	return &PullTransfer{list: p, registry: RegistryOf(repo)}
}
