package retention

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

// A wantedFetch is a download that the node queues by itself, for an image of the wanted set or for the pull-through
// cache. The queue repeats it, with backoff, until it is done or no longer wanted. Such fetches are neither saved nor
// shown to the user. They have their own limit of concurrent downloads, so they never hold up the user's fetches.
type wantedFetch struct {
	key    string
	isDone bool // no attempt is needed, but a running one may finish
	run    func(context.Context, func(api.Progress)) error
}

// A wantedGroup is a class of wanted fetches. Each group has its own list and its own limit of concurrent downloads.
type wantedGroup int

const (
	forPins wantedGroup = iota // the wanted set: pins, follow rules and replicas
	forCache
	numWantedGroups
)

// setWanted replaces the fetches of a group with all. New fetches go to the front of the queue, and those that were
// already queued keep their backoff. A running fetch that is not in all is canceled.
func (f *Fetches) setWanted(group wantedGroup, all []wantedFetch) {
	f.mu.Lock()
	defer f.mu.Unlock()
	queued, jobs := map[string]bool{}, map[string]wantedFetch{}
	for _, e := range f.wanted[group] {
		queued[e.key] = true
	}
	var next []*fetchEntry
	for _, job := range all {
		if queued[job.key] {
			jobs[job.key] = job
		}
		if !job.isDone && !queued[job.key] {
			queued[job.key], next = true, append(next, &fetchEntry{key: job.key, group: group, run: job.run})
		}
	}
	for _, e := range f.wanted[group] {
		switch job, isWanted := jobs[e.key]; {
		case isWanted && (!job.isDone || e.stop != nil):
			e.run, e.isDone, next = job.run, job.isDone, append(next, e)
		case e.stop != nil:
			e.stop()
		}
	}
	f.wanted[group] = next
	f.wakeUp()
}

// startWanted makes one attempt at the wanted fetch e. The caller holds mu.
func (f *Fetches) startWanted(ctx context.Context, e *fetchEntry) {
	run := e.run
	e.Total = math.MaxInt64 // progress is used only to detect stalls
	f.wg.Go(func() {
		err := run(ctx, func(p api.Progress) { f.progress(e, p) })
		f.mu.Lock()
		defer f.mu.Unlock()
		if err != nil && ctx.Err() == nil && e.lastAttempt.IsZero() {
			f.log.Warn("cannot fetch an image to keep", "key", e.key, "err", err)
		}
		if e.isDone {
			f.wanted[e.group] = slices.DeleteFunc(f.wanted[e.group], func(other *fetchEntry) bool { return other == e })
		}
		e.stop()
		e.stop, e.lastAttempt = nil, time.Now()
		e.backoff = retry.Backoff{Min: minFetchBackoff, Max: maxFetchBackoff}.Next(e.backoff)
		e.due = e.lastAttempt.Add(e.backoff)
		f.wakeUp()
	})
}

// preemptStalled frees a slot for a wanted fetch that has never been tried, when maxRunningFetches are running. It
// cancels the one that has made no progress for the longest time, if that is at least twice stallThreshold. Otherwise
// releases that no peer has would block the others until they time out. The caller holds mu.
func preemptStalled(wanted []*fetchEntry) {
	running := slices.DeleteFunc(slices.Clone(wanted), (*fetchEntry).isWaiting)
	isNew := func(e *fetchEntry) bool { return e.isWaiting() && e.lastAttempt.IsZero() }
	if len(running) < maxRunningFetches || !slices.ContainsFunc(wanted, isNew) {
		return
	}
	e := slices.MinFunc(running, func(a, b *fetchEntry) int { return a.lastProgress.Compare(b.lastProgress) })
	if time.Since(e.lastProgress) >= 2*stallThreshold {
		e.stop()
	}
}
