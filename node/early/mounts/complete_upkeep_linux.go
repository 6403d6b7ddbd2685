package mounts

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/early/snapshotter"
)

// syncDelay is how long a new tar is left to the kernel, so that writing it delays no container.
const syncDelay = 30 * time.Second

// run syncs, repairs, rebuilds and unpacks complete layers until ctx is done.
func (c *completeLayers) run(ctx context.Context, snapshots *snapshotter.Snapshotter, content *snapshotter.Content) {
	defer c.syncBefore(0) // or the next boot must hash those tars
	for retry.Sleep(ctx, pollInterval) {
		for _, l := range c.due(func(l *layer) bool { return l.isDamaged }) {
			c.repair(ctx, l, content)
		}
		c.replaceAll(ctx, snapshots)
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
		err := c.sync(l)
		c.mu.Lock()
		if err == nil {
			l.Unsynced = false
			_ = c.save(l.ID) // at worst, the tar is hashed after the next boot
		} else { // a second sync could succeed without writing anything
			l.syncFailed = true
		}
		c.mu.Unlock()
	}
}

// sync writes the tar of l to the disk, and then removes it from the page cache if its mount can do without.
func (c *completeLayers) sync(l *layer) error {
	f, err := os.Open(l.File)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Sync(); err != nil || l.bufferedLoop == "" {
		return err
	}
	if err := useDirectIO(l.bufferedLoop, f); err != nil {
		c.log.Debug("cannot use direct I/O for a layer", "digest", l.Digest, "err", err)
	}
	return nil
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

// replaceAll tries once to replace each layer that needs it. Those that a snapshot waits for come first.
func (c *completeLayers) replaceAll(ctx context.Context, snapshots *snapshotter.Snapshotter) {
	tried := map[*layer]bool{}
	isDue := func(l *layer) bool {
		return (l.needsFiles || l.isStale) && !l.isDamaged && l.hiddenAt.IsZero() && !tried[l]
	}
	for ctx.Err() == nil {
		next := append(c.due(func(l *layer) bool { return isDue(l) && l.isAwaited }), c.due(isDue)...)
		if len(next) == 0 {
			return
		}
		tried[next[0]] = true
		c.replace(ctx, next[0], snapshots)
		c.Prune()
	}
}

// replace gives the snapshot of l a new mount of its tar, or ordinary files.
func (c *completeLayers) replace(ctx context.Context, l *layer, snapshots *snapshotter.Snapshotter) {
	c.mu.Lock()
	l.isReplacing = true
	needsFiles := l.needsFiles
	c.mu.Unlock()
	linked, err := snapshots.Linked(ctx)
	for _, key := range linked[l.filesDir(c.dir)] {
		if needsFiles {
			err = unpackTar(ctx, snapshots, key, l.File, digest.Digest(l.Digest))
		} else {
			err = c.rebuild(ctx, l, snapshots, key)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	l.isReplacing = false
	if err == nil {
		l.hiddenAt = time.Now()
	}
	if !errors.Is(err, snapshotter.ErrLowerPending) {
		l.recordAttempt(err, c.log)
	}
}

func (c *completeLayers) rebuild(ctx context.Context, l *layer, snapshots *snapshotter.Snapshotter, key string) error {
	t, err := l.indexTar(ctx, l.File)
	if err == nil && t.Size != l.Size { // what is left of it could pass for a smaller layer
		err = snapshotter.ErrWrongDiffID
	}
	if err != nil {
		return err
	}
	return unpackIfRefused(ctx, snapshots, key, t, snapshots.Adopt(ctx, key, t), c.log)
}
