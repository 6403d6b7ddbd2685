package retention

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// schedule starts the fetches that are due, and returns the time until it should run again. The caller holds mu.
func (f *Fetches) schedule() time.Duration {
	_ = f.prune(0) // cannot fail when nothing is added
	if f.runCtx == nil || f.runCtx.Err() != nil {
		return maxFetchBackoff
	}
	wait := f.startDue(f.list)
	for _, group := range f.wanted {
		wait = min(wait, f.startDue(group))
		preemptStalled(group)
	}
	return wait
}

// startDue starts those fetches in list that are due, and returns the time until it should run again. The limits
// maxActiveFetches and maxRunningFetches apply to each list separately. The caller holds mu.
func (f *Fetches) startDue(list []*fetchEntry) time.Duration {
	now, wait := time.Now(), maxFetchBackoff
	busy, all := 0, 0
	var waiting []*fetchEntry
	for _, e := range list {
		switch {
		case e.isWaiting():
			waiting = append(waiting, e)
		case e.stop == nil:
		case now.Sub(e.lastProgress) < stallThreshold:
			all, busy = all+1, busy+1
			wait = min(wait, stallThreshold-now.Sub(e.lastProgress))
		default:
			all++
			if e.State == api.FetchRunning && !f.deps.Pause.Active() {
				e.State, e.Why = api.FetchWaiting, "nobody is sending it now; it continues as soon as somebody does"
				e.Rate, e.Peers = 0, 0
			}
		}
	}
	if len(waiting) > 0 && f.deps.Pause.Active() {
		return min(wait, pausePollInterval)
	}
	slices.SortStableFunc(waiting, func(a, b *fetchEntry) int { // first attempts come before retries
		return cmp.Or(cmp.Compare(a.priority(), b.priority()), a.due.Compare(b.due))
	})
	for _, e := range waiting {
		if e.due.After(now) {
			wait = min(wait, e.due.Sub(now))
			continue
		}
		if busy >= maxActiveFetches || all >= maxRunningFetches || (!e.lastAttempt.IsZero() && all >= maxActiveFetches) {
			break // schedule runs again when an attempt ends
		}
		all, busy = all+1, busy+1
		f.start(e, now)
		wait = min(wait, stallThreshold)
	}
	return max(wait, 10*time.Millisecond)
}

// priority returns the sort key that schedules new fetches before retries: 0 before e's first attempt, and 1
// afterwards.
func (e *fetchEntry) priority() int {
	if e.lastAttempt.IsZero() {
		return 0
	}
	return 1
}

// start launches a goroutine that makes one attempt to download the queued image e. The caller holds mu.
func (f *Fetches) start(e *fetchEntry, now time.Time) {
	ctx, stop := context.WithCancel(f.runCtx)
	e.stop, e.lastProgress, e.sum = stop, now, transfers.ProgressSum{}
	if e.lastAttempt.IsZero() { // a retry stays Waiting until data arrives
		e.State = api.FetchRunning
	}
	if e.run != nil {
		f.startWanted(ctx, e)
		return
	}
	f.wg.Go(func() {
		defer stop()
		opts := pull.Options{Progress: func(p api.Progress) { f.progress(e, p) }}
		got, err := f.deps.Pulls.Fetch(ctx, api.FetchRequest{Target: e.Target}, opts)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.finishAttempt(e, got, err, ctx.Err() != nil)
		f.schedule()
		f.wakeUp()
	})
}

// setRelease records the release that a fetch resolved to. The caller holds mu.
func (f *Fetches) setRelease(e *fetchEntry, found *api.FoundImage) {
	if (e.Digest == found.Digest.String() && e.Ref == found.Ref) || !slices.Contains(f.list, e) {
		return
	}
	if e.Digest != found.Digest.String() {
		e.Done = 0 // the tag has moved to another image
	}
	e.Ref, e.Digest, e.Total = found.Ref, found.Digest.String(), found.Size
	if err := f.save(e); err != nil {
		f.log.Debug("cannot save a fetch's resolved release", "err", err)
	}
}

// progress records p as the progress of the background fetch e. The byte count never decreases on a retry, because
// downloaded bytes are kept.
func (f *Fetches) progress(e *fetchEntry, p api.Progress) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if p.Found != nil {
		f.setRelease(e, p.Found)
	}
	if p.Step != "fetch" {
		if p.Done > 0 {
			e.lastProgress = time.Now() // steps after the download also count as progress
		}
		return
	}
	e.sum.Add(p)
	done := min(e.sum.Done, e.Total)
	if done > e.Done || p.Moved.After(e.lastProgress) {
		e.Done = max(e.Done, done)
		e.lastProgress = time.Now()
		e.State, e.Why, e.Code = api.FetchRunning, "", ""
	}
	if e.State == api.FetchRunning {
		e.Rate, e.Peers = e.sum.Rate, e.sum.Peers
	}
}

// finishAttempt records the result of trying to download the queued image e, and schedules a retry after a transient
// error. stopped is true if the attempt was canceled, as at shutdown. The caller holds mu.
func (f *Fetches) finishAttempt(e *fetchEntry, got api.Fetched, err error, stopped bool) {
	e.stop, e.Rate, e.Peers = nil, 0, 0
	e.lastAttempt = time.Now()
	if !slices.Contains(f.list, e) {
		return // the fetch was removed from the queue
	}
	switch {
	case err == nil:
		e.State, e.Why, e.Code, e.Ended = api.FetchDone, "", "", f.deps.Clock.Now().UTC()
		e.Ref, e.Digest, e.Total, e.Done = got.Ref, got.Digest, got.Size, got.Size
	case stopped: // the node is stopping
	case f.isTransient(err):
		e.State = api.FetchWaiting
		e.Why, e.Code = api.Summarize(err)
		e.backoff = retry.Backoff{Min: minFetchBackoff, Max: maxFetchBackoff}.Next(e.backoff)
		if isNoSpace(err) {
			e.backoff = min(e.backoff, maxNoSpaceBackoff)
		}
		e.due = e.lastAttempt.Add(e.backoff)
		return
	default:
		f.fail(e, err)
	}
	if err := f.save(e); err != nil {
		f.log.Warn("cannot save that a fetch ended; it will be tried again after a restart", "err", err)
	}
}

func (f *Fetches) fail(e *fetchEntry, err error) {
	e.State, e.Ended = api.FetchFailed, f.deps.Clock.Now().UTC()
	e.Why, e.Code = api.Summarize(err)
	var rejected *api.RejectedError
	if errors.As(err, &rejected) {
		e.Verdict = &rejected.Verdict
	}
}

// isTransient reports whether an attempt that failed with err should be retried. Most errors are, but denials,
// revocations and bad requests are final. "Not found" is final once the node has peers to ask.
func (f *Fetches) isTransient(err error) bool {
	alone := len(f.deps.Net.Connected()) == 0
	var rejected *api.RejectedError
	// A release that lacks witnesses' cosignatures may still become acceptable. Without peers the node cannot get them,
	// and a wrong clock makes them look expired or future-dated.
	if errors.As(err, &rejected) {
		return (alone || f.deps.Clock.IsOff()) && authorlog.LacksWitnesses(rejected.Verdict)
	}
	if isNoSpace(err) {
		return true
	}
	if errors.Is(err, api.ErrNotFound) {
		return alone // retry until there are peers to query
	}
	for _, final := range []error{
		api.ErrBadRequest, api.ErrNoAlias, metainfo.ErrUnknownHash, api.ErrUpstreamDenied,
		ledger.ErrRevoked, ledger.ErrRetired, ledger.ErrFrozen,
		ledger.ErrTransferred, ledger.ErrWrongState, ledger.ErrBadSignature,
	} {
		if errors.Is(err, final) {
			return false
		}
	}
	return true
}

// maxNoSpaceBackoff caps the backoff while the disk or quota is full: the user may free space at any time.
const maxNoSpaceBackoff = time.Minute

func isNoSpace(err error) bool {
	return errors.Is(err, api.ErrNoSpace) || errors.Is(err, api.ErrStorageQuota)
}
