package retention

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

const (
	maxFetches = 1000
	// maxEnded and endedTTL are how many that ended stay on the list, and how long.
	maxEnded = 100
	endedTTL = 24 * time.Hour
	// maxTarget bounds what names an image, in bytes. Links have addresses in them.
	maxTarget    = 16 << 10
	maxErrorText = 1000
)

// States of a Record.
const (
	Waiting = "waiting"
	Running = "running"
	Done    = "done"
	Failed  = "failed"
)

// Record is a background fetch.
type Record struct {
	ID     string `json:"id"`
	Target string `json:"target"` // the image as it was requested
	Ref    string `json:"ref"`    // the image's name, or "" if it is not known
	Digest string `json:"digest"` // the image's digest, or "" if it is not known
	Outcome
	Amount
	Started time.Time `json:"started"`
	Ended   time.Time `json:"ended,omitzero"`
}

// Outcome is what has become of a fetch.
type Outcome struct {
	// State is waiting, running, done or failed. A waiting fetch is retried automatically.
	State   string          `json:"state"`
	Why     string          `json:"why"`               // why it is waiting or failed, for people
	Code    string          `json:"code,omitempty"`    // error code of the API
	Verdict *ledger.Verdict `json:"verdict,omitempty"` // the verdict that refused the image, if that is why
}

// Amount is how much of an image is here.
type Amount struct {
	Done  int64   `json:"done"`  // bytes on this node
	Total int64   `json:"total"` // bytes; 0 until the size is known
	Rate  float64 `json:"rate"`  // bytes per second
	Peers int     `json:"peers"` // number of peers sending
}

// Request asks to fetch an image in the background.
type Request struct {
	Target string `json:"target"` // a magnet link or a reference, as in a FetchRequest
}

// fetchEntry is a fetch of the list, and what goes on for it.
type fetchEntry struct {
	Record
	order uint64
	key   string // of the target, however it is written

	stop         context.CancelFunc    // nil: nothing goes on
	due          time.Time             // for the next attempt
	lastAttempt  time.Time             // when the last one ended; zero: there was none
	backoff      time.Duration         // after the next attempt
	lastProgress time.Time             // when something came, or the attempt began
	sum          transfers.ProgressSum // of the attempt
}

func (e *fetchEntry) ended() bool { return e.State == Done || e.State == Failed }

// isWaiting reports whether it is to be tried again.
func (e *fetchEntry) isWaiting() bool { return !e.ended() && e.stop == nil }

// AskFetch puts an image on the list, and answers when it is written down there. What is there
// already, and has not ended, is the same fetch, and is tried at once.
func (fetches *Fetches) AskFetch(_ context.Context, req Request) (Record, error) {
	if req.Target == "" {
		return Record{}, fmt.Errorf("%w: no image is named", errdefs.ErrBadRequest)
	}
	if len(req.Target) > maxTarget {
		return Record{}, fmt.Errorf("%w: a name or link of %d bytes is longer than the %d allowed", errdefs.ErrBadRequest, len(req.Target), maxTarget)
	}
	key, bad := fetches.keyOf(req.Target)
	fetches.mu.Lock()
	defer fetches.mu.Unlock()
	old := slices.IndexFunc(fetches.list, func(e *fetchEntry) bool { return e.key == key })
	now := time.Now()
	if old >= 0 && !fetches.list[old].ended() {
		e := fetches.list[old]
		if e.isWaiting() { // whoever asks again may have made room for it
			e.due, e.backoff = now, 0
			fetches.schedule()
			fetches.wakeUp()
		}
		return fetches.recordOf(e), nil
	}
	e := &fetchEntry{key: key, order: fetches.next, due: now, Record: Record{ID: rand.Text(), Target: req.Target, Outcome: Outcome{State: Waiting}, Started: fetches.deps.Clock.Now().UTC()}}
	if bad != nil {
		fetches.fail(e, bad)
	}
	if err := fetches.prune(1); err != nil {
		return Record{}, err
	}
	if err := fetches.save(e); err != nil {
		return Record{}, fmt.Errorf("saving the fetch: %w", errdefs.SpaceError(err))
	}
	fetches.next++
	if old = slices.IndexFunc(fetches.list, func(e *fetchEntry) bool { return e.key == key }); old >= 0 {
		fetches.drop(fetches.list[old])
	}
	fetches.list = append(fetches.list, e)
	fetches.schedule()
	fetches.wakeUp() // for its next pause
	return fetches.recordOf(e), nil
}

// keyOf is the same for every way to write a target.
func (fetches *Fetches) keyOf(target string) (string, error) {
	t, err := fetches.deps.Catalog.ParseTarget(target)
	switch {
	case err != nil:
		return target, err
	case t.Magnet != nil:
		return "magnet:" + t.Infohash() + "/" + string(t.Author), nil
	}
	return authorlog.RepoName(t) + ":" + t.Ref.Tag + "@" + t.Ref.Digest.String(), nil
}

// Fetches tells of all, the newest first.
func (fetches *Fetches) Fetches(context.Context) ([]Record, error) {
	fetches.mu.Lock()
	defer fetches.mu.Unlock()
	_ = fetches.prune(0) // nobody wants room
	out := make([]Record, 0, len(fetches.list))
	for _, e := range slices.Backward(fetches.list) {
		out = append(out, fetches.recordOf(e))
	}
	return out, nil
}

// recordOf is how people see a fetch now. The caller holds mu.
func (fetches *Fetches) recordOf(e *fetchEntry) Record {
	r := e.Record
	if e.ended() {
		return r
	}
	var err error
	switch {
	case fetches.deps.Net == nil:
		err = errdefs.ErrOffline
	case fetches.deps.Pause.Active():
		err = errdefs.ErrPaused
	case r.State == Waiting && r.Why == "":
		r.Why = "others are fetched first"
	}
	if err != nil {
		r.State, r.Rate, r.Peers = Waiting, 0, 0
		r.Why, r.Code = explain(err)
	}
	return r
}

// StopFetch ends a fetch, which is named by its id or its target, and takes it off the list. What
// came of it stays for a while, for whoever asks again.
func (fetches *Fetches) StopFetch(_ context.Context, which string) error {
	key, _ := fetches.keyOf(which) // of a text that is no target, itself
	fetches.mu.Lock()
	defer fetches.mu.Unlock()
	i := slices.IndexFunc(fetches.list, func(e *fetchEntry) bool { return e.ID == which })
	if i < 0 {
		i = slices.IndexFunc(fetches.list, func(e *fetchEntry) bool { return e.key == key })
	}
	if i < 0 {
		return fmt.Errorf("%w: no such fetch is on the list", errdefs.ErrNotFound)
	}
	e := fetches.list[i]
	if err := fetches.deleteStored(e); err != nil {
		return fmt.Errorf("removing the fetch from the list: %w", errdefs.SpaceError(err))
	}
	fetches.list = slices.Delete(fetches.list, i, i+1)
	if e.stop != nil {
		e.stop()
	}
	fetches.wakeUp()
	return nil
}

// prune drops those that ended long ago or are too many, and makes room for more. The caller
// holds mu.
func (fetches *Fetches) prune(more int) error {
	ended := 0
	for _, e := range slices.Backward(slices.Clone(fetches.list)) {
		if !e.ended() {
			continue
		}
		if ended++; ended > maxEnded || fetches.deps.Clock.SafeNow().Sub(e.Ended) > endedTTL {
			fetches.drop(e)
		}
	}
	for len(fetches.list)+more > maxFetches {
		i := slices.IndexFunc(fetches.list, (*fetchEntry).ended)
		if i < 0 {
			return fmt.Errorf("%w: %d are waiting or running", errdefs.ErrManyFetches, len(fetches.list))
		}
		fetches.drop(fetches.list[i])
	}
	return nil
}

// drop takes one that ended off the list. The caller holds mu.
func (fetches *Fetches) drop(e *fetchEntry) {
	if err := fetches.deleteStored(e); err != nil {
		fetches.log.Warn("cannot remove a fetch that ended; it returns with the next start", "err", err)
	}
	fetches.list = slices.DeleteFunc(fetches.list, func(other *fetchEntry) bool { return other == e })
}

// hasPending reports whether a fetch of the list has yet to end.
func (fetches *Fetches) hasPending(key string) bool {
	fetches.mu.Lock()
	defer fetches.mu.Unlock()
	return slices.ContainsFunc(fetches.list, func(e *fetchEntry) bool { return e.key == key && !e.ended() })
}
