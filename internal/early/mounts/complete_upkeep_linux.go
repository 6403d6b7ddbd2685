package mounts

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/early/snapshotter"
	"github.com/dockchains/dockchain/internal/retry"
)

// syncDelay is how long a new tar is left to the kernel, so that writing it delays no container.
const syncDelay = 30 * time.Second

// run syncs, repairs and unpacks complete layers until ctx is done.
func (c *completeLayers) run(ctx context.Context, snapshots *snapshotter.Snapshotter, content *snapshotter.Content) {
	defer c.syncBefore(0) // earlier releases do not check a tar after a power cut
	for retry.Sleep(ctx, pollInterval) {
		for _, l := range c.due(func(l *layer) bool { return l.isDamaged }) {
			c.repair(ctx, l, content)
		}
		for _, l := range c.due(func(l *layer) bool { return l.needsFiles && !l.isDamaged && l.hiddenAt.IsZero() }) {
			c.unpack(ctx, l, snapshots)
		}
		if c.due(func(l *layer) bool { return !l.hiddenAt.IsZero() }) != nil {
			c.Prune()
		}
		c.syncBefore(syncDelay)
	}
}

// due returns the layers that match and are not waiting for a retry, oldest first.
func (c *completeLayers) due(match func(*layer) bool) (all []*layer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.layers {
		if match(l) && time.Now().After(l.settleAt) {
			all = append(all, l)
		}
	}
	slices.SortFunc(all, func(a, b *layer) int { return a.Created.Compare(b.Created) })
	return all
}

// syncBefore makes the tars durable that are at least this old.
func (c *completeLayers) syncBefore(age time.Duration) {
	isDue := func(l *layer) bool {
		return l.Unsynced && l.mounted && !l.syncFailed && time.Since(l.Created).Abs() >= age
	}
	for _, l := range c.due(isDue) {
		f, err := os.Open(l.File)
		if err == nil {
			err = errors.Join(f.Sync(), f.Close())
		}
		c.mu.Lock()
		if err == nil {
			l.Unsynced = false
			_ = c.save() // at worst, the tar is hashed after the next boot
		} else { // a second sync could succeed without writing anything
			l.syncFailed = true
		}
		c.mu.Unlock()
	}
}

// repair writes a tar again that a power cut has damaged. It takes the blob from containerd, which has synced it.
func (c *completeLayers) repair(ctx context.Context, l *layer, content *snapshotter.Content) {
	blob, err := content.OpenBlob(ctx, l.Namespaces[0], l.blob())
	if errdefs.IsUnavailable(err) { // containerd has not started yet
		return
	}
	if err == nil {
		defer blob.Close()
		_, err = writeTar(ctx, l.File, blob, l, l.Size)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	l.recordAttempt(err, c.log)
	if err == nil && c.layers[l.ID] == l {
		l.isDamaged = false
		c.remount(l)
	}
}

// unpack gives the snapshot of l ordinary files.
func (c *completeLayers) unpack(ctx context.Context, l *layer, snapshots *snapshotter.Snapshotter) {
	c.mu.Lock()
	l.isUnpacking = true
	c.mu.Unlock()
	linked, err := snapshots.Linked(ctx)
	for _, key := range linked[l.filesDir(c.dir)] {
		err = unpackTar(ctx, snapshots, key, l.File, digest.Digest(l.Digest))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	l.isUnpacking = false
	if err == nil {
		l.hiddenAt = time.Now()
	}
	if !errors.Is(err, snapshotter.ErrLowerPending) {
		l.recordAttempt(err, c.log)
	}
}
