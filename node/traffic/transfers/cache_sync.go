package transfers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// syncRest is how long pulls must rest before the cache is synced, so that clients have the disk to themselves.
	syncRest = 750 * time.Millisecond
	// syncRestWithContainerd leaves time to drop the copies that containerd has too, so that they are never written.
	syncRestWithContainerd = 20 * time.Second
	// maxSyncDelay applies if pulls never rest. Linux starts to write files after the same time.
	maxSyncDelay = 30 * time.Second

	restPoll  = 250 * time.Millisecond
	syncRetry = time.Minute
)

// recoverCache loads the origins of unsynced blobs, and ties their syncs to those of the blobs.
func (t *Transfers) recoverCache() error {
	t.deps.Blobs.OnSync(func() error { return errors.Join(t.Origins.Sync(), t.deps.Store.Sync()) })
	if t.deps.OriginLog == "" {
		return nil
	}
	if err := t.Origins.OpenLog(t.deps.OriginLog); err != nil {
		return fmt.Errorf("opening the log of origins: %w", err)
	}
	// A blob that has lost its origin needs a proof. But a manifest would count as the user's import, and publishing it
	// could disclose a private layer that it lists.
	for _, d := range t.deps.Blobs.Unsynced() {
		if size, _ := t.deps.Blobs.Stat(d); size > image.MaxManifest || t.Origins.Of(d) != nil {
			continue
		}
		if err := t.deps.Blobs.Delete(d); err != nil {
			return err
		}
	}
	return nil
}

// SyncCache makes all cached blobs and their records durable. It logs a failure, and returns false.
func (t *Transfers) SyncCache() (ok bool) {
	err := t.deps.Blobs.Sync(t.deps.Blobs.Unsynced()...)
	if err != nil {
		t.log.Warn("cannot sync the cache; a power cut may lose its newest layers", "err", err)
	}
	return err == nil
}

// RunCacheSync syncs the cache whenever pulls rest, until ctx ends.
func (t *Transfers) RunCacheSync(ctx context.Context) {
	rest, requests := syncRest, t.deps.Blobs.SyncRequests()
	if t.deps.ReadsContainerd {
		rest = syncRestWithContainerd
	}
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-requests:
		case <-t.deps.Store.SyncRequests():
		case <-again:
		}
		awaitRest(ctx, rest, requests, t.PullList.HasActiveClients)
		if ok := t.SyncCache(); !ok {
			again = time.After(syncRetry)
		}
	}
}

// awaitRest returns once nothing has arrived and no client was active for the time rest, or after maxSyncDelay.
func awaitRest(ctx context.Context, rest time.Duration, arrivals <-chan struct{}, isActive func() bool) {
	ctx, cancel := context.WithTimeout(ctx, maxSyncDelay)
	defer cancel()
	for last := time.Now(); time.Since(last) < rest && retry.Sleep(ctx, restPoll); {
		select {
		case <-arrivals:
			last = time.Now()
		default:
		}
		if isActive() {
			last = time.Now()
		}
	}
}
