package news

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// alarmCache caches the result of [News.RevokedRunning]. The longer the result took to compute, the longer it is
// cached.
type alarmCache struct {
	mu      iolock.Lock
	items   []item
	expires time.Time
}

// RevokedRunning returns a notification for each revoked image that a container is running. Unlike the regular news
// list, it hides nothing. It includes images whose notifications are muted, read, turned off, or replaced by a
// notification that the author's log is frozen.
func (n *News) RevokedRunning(ctx context.Context) ([]api.NewsItem, error) {
	items, err := n.revokedRunning(ctx)
	return publicItems(items), err
}

func (n *News) revokedRunning(ctx context.Context) ([]item, error) {
	c := &n.alarms
	c.mu.Lock()
	defer c.mu.Unlock()
	began := time.Now()
	if began.Before(c.expires) {
		return slices.Clone(c.items), nil
	}
	items, err := n.findRevokedRunning(ctx)
	if err != nil {
		return nil, fmt.Errorf("looking for containers of revoked images: %w", err)
	}
	now := n.deps.Clock.Now().UTC()
	for at := range items {
		i := &items[at]
		i.complete(record{DedupKey: api.NewsRevoked + " " + i.dedupKey, Since: now}, now)
		if old := slices.IndexFunc(c.items, func(old item) bool { return old.ID == i.ID }); old >= 0 {
			i.Since = c.items[old].Since
		}
	}
	c.items, c.expires = items, time.Now().Add(cacheTTLFactor*time.Since(began))
	return slices.Clone(items), nil
}

func (n *News) findRevokedRunning(ctx context.Context) (items []item, _ error) {
	running, err := n.runningInventory(ctx)
	if err != nil {
		return nil, err
	}
	for repo, list := range running {
		if upstream.IsHost(string(repo.Author)) {
			continue
		}
		for _, h := range list {
			s, err := n.statusOf(ctx, repo, h)
			if err != nil {
				return nil, err
			}
			if s.revokedReason == "" {
				continue
			}
			tags, err := n.tagsOf(ctx, repo)
			if err != nil {
				return nil, err
			}
			items = append(items, *n.revokedItem(repo, []imageStatus{s}, s.replacements(tags)))
		}
	}
	slices.SortStableFunc(items, urgentFirst)
	return items, nil
}

// runningInventory returns the images that containers run.
func (n *News) runningInventory(ctx context.Context) (inventory, error) {
	containers := n.containers()
	if len(containers) == 0 {
		return nil, nil
	}
	b, err := n.newInventoryBuilder()
	if err != nil {
		return nil, err
	}
	for _, c := range containers {
		b.addContainer(ctx, c, c.Digest != "") // an image with a manifest digest may come from a registry
	}
	return b.inventory, ctx.Err()
}

// InNetwork adapts notification i from the named network for display outside that network. It prefixes the image names
// with "network/". Its command names the network already.
func InNetwork(i api.NewsItem, network string) api.NewsItem {
	i.Ref = network + "/" + i.Ref
	if i.Newer != "" {
		i.Newer = network + "/" + i.Newer
	}
	if i.Newest != "" {
		i.Newest = network + "/" + i.Newest
	}
	return i
}
