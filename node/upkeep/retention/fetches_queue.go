package retention

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	maxFetches = 1000
	// maxEnded and endedTTL bound how many finished fetches stay listed, and for how long.
	maxEnded = 100
	endedTTL = 24 * time.Hour
	// maxTarget limits the bytes in a requested image name or magnet link. Magnet links can contain many addresses.
	maxTarget = 16 << 10
)

// fetchEntry is a queued fetch and its scheduling state.
type fetchEntry struct {
	api.FetchRecord
	order uint64
	key   string // canonical image name or link, for detecting duplicates

	// These are set only for a wantedFetch.
	group  wantedGroup
	run    func(context.Context, func(api.Progress)) error
	isDone bool

	stop         context.CancelFunc    // cancels the running attempt; nil if there is none
	due          time.Time             // time of the next attempt
	lastAttempt  time.Time             // when the last attempt ended; zero before the first
	backoff      time.Duration         // current delay between attempts
	lastProgress time.Time             // when data last arrived, or the attempt began
	sum          transfers.ProgressSum // progress of the current attempt
}

func (e *fetchEntry) ended() bool { return e.State == api.FetchDone || e.State == api.FetchFailed }

// isWaiting reports whether the background fetch e is unfinished and not running now.
func (e *fetchEntry) isWaiting() bool { return !e.ended() && e.stop == nil }

// AskFetch queues an image, and returns once that is saved. If an unfinished fetch has the same target, AskFetch
// retries it at once and returns it.
func (f *Fetches) AskFetch(_ context.Context, req api.FetchAsked) (api.FetchRecord, error) {
	if req.Target == "" {
		return api.FetchRecord{}, fmt.Errorf("%w: no image is named", api.ErrBadRequest)
	}
	if len(req.Target) > maxTarget {
		return api.FetchRecord{}, fmt.Errorf("%w: a name or link of %d bytes is longer than the %d allowed",
			api.ErrBadRequest, len(req.Target), maxTarget)
	}
	key, bad := f.keyOf(req.Target)
	f.mu.Lock()
	defer f.mu.Unlock()
	old := slices.IndexFunc(f.list, func(e *fetchEntry) bool { return e.key == key })
	now := time.Now()
	if old >= 0 && !f.list[old].ended() {
		e := f.list[old]
		if e.isWaiting() { // the user may have freed space
			e.due, e.backoff = now, 0
			f.schedule()
			f.wakeUp()
		}
		return f.recordOf(e), nil
	}
	e := &fetchEntry{
		key:   key,
		order: f.next,
		due:   now,
		FetchRecord: api.FetchRecord{
			ID:          rand.Text(),
			Target:      req.Target,
			LoadOutcome: api.LoadOutcome{State: api.FetchWaiting},
			Started:     f.deps.Clock.Now().UTC(),
		},
	}
	if bad != nil {
		f.fail(e, bad)
	}
	if err := f.prune(1); err != nil {
		return api.FetchRecord{}, err
	}
	if err := f.save(e); err != nil {
		return api.FetchRecord{}, fmt.Errorf("saving the fetch: %w", api.SpaceError(err))
	}
	f.next++
	if old = slices.IndexFunc(f.list, func(e *fetchEntry) bool { return e.key == key }); old >= 0 {
		f.drop(f.list[old])
	}
	f.list = append(f.list, e)
	f.schedule()
	f.wakeUp() // so that Run resets its timer
	return f.recordOf(e), nil
}

// keyOf returns the canonical form of target, an image name or magnet link, for detecting duplicate fetches.
func (f *Fetches) keyOf(target string) (string, error) {
	t, err := f.deps.Catalog.ParseTarget(target)
	switch {
	case err != nil:
		return target, err
	case t.Magnet != nil:
		return "magnet:" + t.Infohash() + "/" + string(t.Author), nil
	}
	return authorlog.RepoName(t) + ":" + t.Ref.Tag + "@" + t.Ref.Digest.String(), nil
}

// Fetches returns all fetches, newest first.
func (f *Fetches) Fetches(context.Context) ([]api.FetchRecord, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	_ = f.prune(0) // cannot fail when nothing is added
	out := make([]api.FetchRecord, 0, len(f.list))
	for _, e := range slices.Backward(f.list) {
		out = append(out, f.recordOf(e))
	}
	return out, nil
}

// recordOf returns the state of e as shown to users. The caller holds mu.
func (f *Fetches) recordOf(e *fetchEntry) api.FetchRecord {
	r := e.FetchRecord
	if e.ended() {
		return r
	}
	var err error
	switch {
	case !f.deps.Net.IsOnline():
		err = api.ErrOffline
	case f.deps.Pause.Active():
		err = api.ErrPaused
	case r.State == api.FetchWaiting && r.Why == "":
		r.Why = "others are fetched first"
	}
	if err != nil {
		r.State, r.Rate, r.Peers = api.FetchWaiting, 0, 0
		r.Why, r.Code = api.Summarize(err)
	}
	return r
}

// StopFetch cancels and removes the fetch with the given id or target. Its partial downloads are kept for a while, for
// a later fetch.
func (f *Fetches) StopFetch(_ context.Context, which string) error {
	key, _ := f.keyOf(which) // an invalid target is its own key
	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.list, func(e *fetchEntry) bool { return e.ID == which })
	if i < 0 {
		i = slices.IndexFunc(f.list, func(e *fetchEntry) bool { return e.key == key })
	}
	if i < 0 {
		return fmt.Errorf("%w: no such fetch is on the list", api.ErrNotFound)
	}
	e := f.list[i]
	if err := f.deleteStored(e); err != nil {
		return fmt.Errorf("removing the fetch from the list: %w", api.SpaceError(err))
	}
	f.list = slices.Delete(f.list, i, i+1)
	if e.stop != nil {
		e.stop()
	}
	f.wakeUp()
	return nil
}

// prune drops expired and excess finished fetches from the queue. more is the number of new entries to make room for;
// prune fails if unfinished fetches leave too little room. The caller holds mu.
func (f *Fetches) prune(more int) error {
	ended := 0
	for _, e := range slices.Backward(slices.Clone(f.list)) {
		if !e.ended() {
			continue
		}
		if ended++; ended > maxEnded || f.deps.Clock.SafeNow().Sub(e.Ended) > endedTTL {
			f.drop(e)
		}
	}
	for len(f.list)+more > maxFetches {
		i := slices.IndexFunc(f.list, (*fetchEntry).ended)
		if i < 0 {
			return fmt.Errorf("%w: %d are waiting or running", api.ErrManyFetches, len(f.list))
		}
		f.drop(f.list[i])
	}
	return nil
}

// drop removes a finished fetch. The caller holds mu.
func (f *Fetches) drop(e *fetchEntry) {
	if err := f.deleteStored(e); err != nil {
		f.log.Warn("cannot remove a fetch that ended; it returns with the next start", "err", err)
	}
	f.list = slices.DeleteFunc(f.list, func(other *fetchEntry) bool { return other == e })
}

// hasPending reports whether the queue has an unfinished fetch of the image whose canonical name is key.
func (f *Fetches) hasPending(key string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.list, func(e *fetchEntry) bool { return e.key == key && !e.ended() })
}
