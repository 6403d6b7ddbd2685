package watch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxList = 1 << 30 // maximum bytes read of Docker's container list; labels are not kept
	// listDelay is how long the watcher waits before it compares Docker's container list with the journal, so that
	// events from before the list can arrive first.
	listDelay = time.Second
	// listLag is how long after a container's event Docker's list may still show the earlier state.
	listLag = 2 * time.Second
	// maxListAttempts limits the requests for one comparison. Their delays double, and add up to half a minute.
	maxListAttempts = 5
)

// listing is a snapshot of the Engine's containers.
type listing struct {
	containers []listedContainer
	at         time.Time // the Engine's time of its answer; zero if it gave none
	// covers is the time, in Unix nanoseconds, up to which the snapshot reflects all events. It says nothing about a
	// container with a later event.
	covers    int64
	attempt   int  // how many earlier requests for this comparison have failed
	postponed bool // whether the comparison has already waited once more for late events
}

// requestList fetches Docker's container list now, and queues it after a delay to be compared with the journal. It
// replaces any earlier list that is still waiting. Later attempts give a busy Engine more time.
func (k *recorder) requestList(ctx context.Context, attempt int) {
	if len(k.held) > 0 { // a node that stops waits for this list; see run
		ctx = k.grace
	}
	l := k.fetchList(ctx, min(k.cfg.Patience<<attempt, 8*k.cfg.Patience))
	l.attempt, k.awaited = attempt, l
	k.queueLater(l, listDelay<<attempt)
}

// fetchList returns the Engine's containers, or an empty listing if it does not answer.
func (k *recorder) fetchList(ctx context.Context, timeout time.Duration) *listing {
	if !k.listening.Load() {
		return &listing{}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	containers, at, err := k.engine.list(ctx)
	if err != nil {
		k.log.Debug("the containers cannot be listed", "err", err)
		return &listing{}
	}
	k.checkStepBack(at)
	return &listing{containers: containers, at: at, covers: at.Add(-time.Since(began) - listLag).UnixNano()}
}

// reconcile compares a list with the journal. It releases the midnights that waited for this, and records the
// containers that differ.
func (k *recorder) reconcile(ctx context.Context, l *listing) {
	if l != k.awaited {
		return
	}
	if l.at.IsZero() || l.at.Before(k.days.today) || !k.listening.Load() {
		k.retryList(ctx, l)
		return
	}

	// An event may still be on its way. Wait once more before concluding that it was lost.
	diff := k.compare(l)
	isUnexplained := diff.affectsRunning && k.days.confirmed
	if (isUnexplained || k.expected.Load() != 0) && !l.postponed {
		l.postponed = true
		k.queueLater(l, k.cfg.Patience)
		return
	}
	k.awaited = nil

	at := time.Unix(0, max(l.at.UnixNano(), k.lastRead)).UTC()
	if last := k.expected.Swap(0); last != 0 { // the Engine restarted, and has sent no event since
		k.recordGap(&gap{last, max(last, l.at.UnixNano()), reasonForgotten})
		diff = k.compare(l)
	}
	k.advanceDay(at, nil)
	if diff.affectsRunning {
		k.recordDifference(at)
	}
	k.release()

	for _, e := range diff.gone {
		e.At, e.Kind, e.Action, e.Why = at, runs.Watch, runs.Found, gone
		k.emit(e)
	}
	for part := range slices.Chunk(diff.changed, 8*maxConcurrentInspects) {
		if ctx.Err() != nil {
			return
		}
		k.recordFound(ctx, part, at)
	}
	k.containers.dropTombstones(l.covers)
	k.days.confirmed, k.days.compared = true, l.at
}

// checkRunningSet notices from an event that the running set was wrong. The container may be gone by the next list.
//
// Docker can repeat an exit, or report one without a start if that has failed. So unless a gap has made the set
// doubtful anyway, only the exit of a container that has neither ended nor just been created counts.
func (k *recorder) checkRunningSet(e *runs.Event) {
	if !k.days.contradicts(e) {
		return
	}
	status := k.containers.get(e.ID).status
	if isOmitted := e.Action == runs.Die && (status == "" || isUp(status)); isOmitted || !k.days.confirmed {
		k.recordDifference(e.At)
	}
}

// recordDifference records that the running set was wrong until at. That is a gap, unless one explains it already.
func (k *recorder) recordDifference(at time.Time) {
	isUnexplained := k.days.confirmed
	k.releaseInDoubt(reasonDiffers)
	if isUnexplained {
		k.recordGap(&gap{min(k.days.compared.UnixNano(), at.UnixNano()), at.UnixNano(), reasonDiffers})
	}
}

// retryList replaces a list that cannot be compared: it is missing, a later midnight has passed, or the event stream
// is down. In the end it gives up, so that held entries reach the journal.
func (k *recorder) retryList(ctx context.Context, l *listing) {
	if l.attempt+1 < maxListAttempts {
		k.requestList(ctx, l.attempt+1)
		return
	}
	k.awaited = nil
	if len(k.held) > 0 {
		k.log.Warn("the Docker Engine did not list its containers after midnight; the journal's day is not complete")
	}
	k.releaseInDoubt(reasonNotCompared)
}

func (k *recorder) queueLater(l *listing, delay time.Duration) {
	time.AfterFunc(delay, func() { k.queue.push(item{listed: l}) })
}

// difference is what a list shows and the journal does not.
type difference struct {
	changed        []listedContainer // new, or with another status or name
	gone           []runs.Event      // no longer listed; the events only describe them
	affectsRunning bool              // whether the journal is wrong about which containers run
}

// compare returns how a list differs from the journal. It skips what an event has changed since the list was made.
func (k *recorder) compare(l *listing) difference {
	var diff difference
	listed := map[string]bool{}
	for _, c := range l.containers {
		listed[c.id] = true
		c.status = statusOf(c.status)
		_, inRunningSet := k.days.running[c.id]
		known, cached := k.containers.byID.Peek(c.id)
		switch {
		case cached && known.ranAt > l.covers:
		case isUp(c.status) != inRunningSet:
			diff.changed, diff.affectsRunning = append(diff.changed, c), true
		case !cached && k.days.confirmed: // a busy machine has evicted it from the cache
		case !cached, known.differsFrom(c) && known.changedAt <= l.covers:
			diff.changed = append(diff.changed, c)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(k.days.running)) {
		known, cached := k.containers.byID.Peek(id)
		if isNewer := cached && known.ranAt > l.covers; !listed[id] && !isNewer {
			diff.gone, diff.affectsRunning = append(diff.gone, k.days.running[id]), true
		}
	}
	for id, c := range k.containers.byID.All() {
		_, inRunningSet := k.days.running[id]
		if !listed[id] && !inRunningSet && c.exists() && c.changedAt <= l.covers {
			diff.gone = append(diff.gone, c.describe(id))
		}
	}
	return diff
}

// recordFound adds a runs.Found journal event for each container in part, to record a status that was learned from
// Docker's container list rather than from an event. at is the time of that list.
func (k *recorder) recordFound(ctx context.Context, part []listedContainer, at time.Time) {
	var ids []string
	for _, c := range part {
		ids = append(ids, c.id)
	}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	k.inspect(ctx, ids)
	for _, f := range part {
		c := k.containers.get(f.id)
		e := runs.Event{At: at, Kind: runs.Watch, Action: runs.Found, ID: f.id, Name: f.name, Image: f.image, Privileged: c.privileged, Why: f.status}
		k.describe(ctx, c, &e)
		if i := k.inspections[f.id]; i != nil && f.status == exited && isUp(c.status) && !i.running {
			// The exit event was missed, so it is unknown whether the stop was deliberate.
			e.Exit, e.Class = &i.exit, exitInfo{exit: &i.exit, unclear: true}.class()
		}
		k.emit(e)
	}
}
