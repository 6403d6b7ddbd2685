package retention

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
)

// keepWanted computes the wanted set whenever it may have changed, and passes its images to queue, which fetches the
// missing ones. It runs until ctx is done.
func (pn *Pinner) keepWanted(ctx context.Context, queue *Fetches) {
	for {
		began := time.Now()
		if wanted, err := pn.updateWanted(ctx); err == nil {
			queue.setWanted(forPins, pn.fetchesFor(ctx, wanted))
		} else if ctx.Err() == nil {
			pn.log.Warn("cannot work out which images to keep", "err", err)
		}
		select {
		case pn.wantedChanged <- struct{}{}:
		default: // a wake-up is already pending
		}
		// Each finished fetch asks for another update. Pause in proportion to the cost of this one, so that they are
		// batched.
		retry.Sleep(ctx, min(cacheTTLFactor*time.Since(began), time.Second))
		select {
		case <-ctx.Done():
			return
		case <-pn.deps.PinState.Pins.Changed:
		case <-time.After(pn.deps.PinState.Cfg.recheckEvery()):
		}
	}
}

func (pn *Pinner) fetchesFor(ctx context.Context, wanted []wantedImage) (all []wantedFetch) {
	all = make([]wantedFetch, 0, len(wanted))
	for i := range wanted {
		w := &wanted[i]
		_, isDamaged := pn.damaged.Load(w.infohash)
		job := wantedFetch{
			key:    w.infohash.String() + "/" + string(w.author) + "/" + w.platforms.String(),
			isDone: !isDamaged && pn.hasPlatforms(ctx, w.infohash, w.platforms),
		}
		run := pn.fetchImage
		switch {
		case w.isLent:
			job.key, run = job.key+"/lent", pn.fetchReplica
		case w.rule.key != "" && !w.rule.isPattern() && !w.isReferrer:
			job.key, run = job.key+"/"+w.rule.key, pn.advanceFollow
			_, job.isDone = pn.deps.PinState.Pins.followedPin(w.rule.key, w.digest)
		}
		job.run = func(ctx context.Context, report func(api.Progress)) error {
			err := run(ctx, *w, report)
			// Update the wanted set after each attempt, except a failed one for a pattern. Those are frequent on a
			// keeper, because each CI job that connects makes it retry all its missing images.
			if err == nil || !w.rule.isPattern() {
				pn.deps.PinState.Pins.wake()
			}
			return err
		}
		all = append(all, job)
	}
	return all
}

// fetchImage downloads what is missing of w, unless the user has removed it meanwhile.
func (pn *Pinner) fetchImage(ctx context.Context, w wantedImage, report func(api.Progress)) error {
	if pn.deps.LocalImages.IsRemoved(w.infohash.String()) {
		return nil
	}
	req := api.FetchRequest{Target: w.link(), Behind: true, OnlyCached: w.isLent}
	if w.pin != nil && !w.isReferrer {
		pin := *w.pin
		if !pn.isValidAs(ctx, pin.target()) {
			// The pinned name was revoked. Fetch the image without it, because a pin keeps its image as long as any of
			// the image's releases is valid.
			pin.Name = ""
		}
		req = api.FetchRequest{Target: pin.target()}
	}
	for _, req.Platform = range w.platforms.each() {
		if _, err := pn.deps.Pulls.Fetch(ctx, req, pull.Options{SkipRules: pull.StoreOnly, Progress: report}); err != nil {
			if w.rule.isPattern() && ctx.Err() == nil {
				pn.deps.PinState.Pins.setFailure(w.rule.key, fmt.Errorf("fetching %s: %w", w.name(), err))
			}
			return err
		}
	}
	pn.damaged.Delete(w.infohash)
	return nil
}

// advanceFollow fetches the newest release of a followed repository or tag, and moves its pin there.
func (pn *Pinner) advanceFollow(ctx context.Context, w wantedImage, report func(api.Progress)) error {
	unlock, ok := pn.deps.PinState.Pins.fetchLocks.TryLock(w.rule.key)
	if !ok {
		// A user's request is already fetching the release. Do not wait for the lock: the user may remove the image
		// after that request, and a second fetch could bring it back.
		return nil
	}
	defer unlock()
	_, err := pn.pinNewest(ctx, w.rule.key, api.PinRequest{}, false, report)
	return err
}

// isValidAs reports whether the release that the magnet link names is still valid, as far as the local logs show. An
// unknown release counts as valid.
func (pn *Pinner) isValidAs(ctx context.Context, link string) bool {
	t, err := pn.deps.Catalog.ParseTarget(link)
	if err != nil {
		return true // the fetch reports errors
	}
	all, _ := pn.deps.Catalog.LocalRecords(ctx, t)
	return len(all) == 0 || all[0].Revoked == ""
}
