package mirror

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	limitProbeInterval = time.Hour
	limitProbeTimeout  = 4 * time.Second
)

// PullLimits finds out which registries count pulls.
type PullLimits struct {
	client *Client
	probed transfers.Cooldown // by host
}

// NewPullLimits returns a PullLimits.
func NewPullLimits(client *Client) *PullLimits { return &PullLimits{client: client} }

// IsLimited reports whether the registry of the manifest ref announces a pull limit. The node may never have asked that
// registry, if its images came from neighbours. So it probes with HEAD, which is not counted.
func (l *PullLimits) IsLimited(ctx context.Context, ref upstream.Ref) (bool, error) {
	if !l.isAnnounced(ref) && !l.probed.Active(ref.Host, time.Now()) {
		ctx, cancel := context.WithTimeout(ctx, limitProbeTimeout)
		defer cancel()
		_, _, err := l.client.Head(upstream.Promptly(ctx), access.As(access.Local), ref)
		if err != nil && !api.IsNotFound(api.UpstreamError(err)) {
			return false, err
		}
		l.probed.Set(ref.Host, time.Now().Add(limitProbeInterval))
	}
	return l.isAnnounced(ref), nil
}

func (l *PullLimits) isAnnounced(ref upstream.Ref) bool {
	registry, _, _ := strings.Cut(ref.Repository(), "/")
	return slices.ContainsFunc(l.client.deps.Registries.Allowances(), func(a upstream.Allowance) bool {
		return a.Registry == registry
	})
}
