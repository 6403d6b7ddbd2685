package watch

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxBatch = 1024
	// maxWriteBackoff caps the delay between retries of a journal write. It is short because events pile up in memory,
	// and a full disk may be freed at any time.
	maxWriteBackoff = 5 * time.Second
	// maxReplayed is the number of recent journal events that are read at startup.
	maxReplayed = 100_000
	// markInterval is how long, in nanoseconds, the Engine may send only events that are not worth recording before
	// the watcher saves its position in the event stream to the journal. A restart resumes from that position.
	markInterval = int64(10 * time.Minute)
	// gapGrace is a duration in nanoseconds. If a container exits within this time after a period of lost events, it
	// may have been stopped on purpose: the kill event could be among those lost.
	gapGrace = int64(30 * time.Second)
)

// recorder converts queued Engine events to journal events and writes them.
type recorder struct {
	*Watcher
	grace      context.Context // ends cfg.Patience after the context of run
	engine     *engineClient   // client for the Docker Engine; nil before the first connection
	containers containerCache
	imageInfos *lru.LRU[string, *imageInfo]
	execs      *lru.LRU[uint64, string] // program names of running execs, by hash of the exec ID
	seen       dedupWindow
	days       dayState
	awaited    *listing                     // the latest list of containers, until it is compared
	stored     storedImages                 // the images that podman has, to tell real pulls from no-op ones
	unstarted  *lru.LRU[string, *startPoll] // containers that have never started, by ID

	// lastRead is the time of the last event read from Docker, and lastRecorded that of the last one put in the
	// journal. gapAt is when the last period of lost events ended. All are Unix nanoseconds by Docker's clock.
	lastRead, lastRecorded, gapAt int64
	// resumedAt is the time of the last event read before the latest reconnect to Docker, in Unix nanoseconds. Events
	// up to that time arrive for the second time.
	resumedAt int64

	inspections map[string]*inspection // container details fetched for the current batch of events, by ID
	slow        bool                   // an image inspection failed; inspect no more images for this batch of events
	out         []runs.Event           // journal events of the current batch, not yet written
	held        []runs.Event           // journal events from a midnight on, which wait for a comparison
	warned      bool
}

func newRecorder(w *Watcher) *recorder {
	return &recorder{
		Watcher:    w,
		containers: newContainerCache(),
		imageInfos: lru.New[string, *imageInfo](maxImageInfos),
		execs:      lru.New[uint64, string](maxExecs),
		seen:       newDedupWindow(),
		days:       dayState{running: map[string]runs.Event{}},
		stored:     newStoredImages(),
		unstarted:  lru.New[string, *startPoll](maxUnstarted),
	}
}

// replay rebuilds the recorder's state from the journal, and returns where to resume Docker's event stream. ok is false
// if ctx is done.
func (k *recorder) replay(ctx context.Context) (resume position, ok bool) {
	backoff := retry.Backoff{Min: k.cfg.Pause, Max: maxBackoff}
	for pause := backoff.Min; ; pause = backoff.Next(pause) {
		from := k.journal.Size()
		from -= min(from, maxReplayed)
		var last, watched int64 // watched stands in for the last event if the Engine never sent one
		err := k.journal.Read(ctx, from, func(_ uint64, e runs.Event) error {
			k.days.apply(&e)
			if e.Action == runs.Found || e.Action == runs.Gap || e.Action == daylist.Begin {
				watched = e.At.UnixNano()
			}
			if daylist.Has(&e) {
				return nil
			}
			if isResumePoint(&e) || e.Action == runs.Found || e.Action == runs.Gap {
				k.days.skipTo(e.At)
			}
			k.containers.apply(&e)
			k.stored.apply(&e)
			k.trackUnstarted(&e)
			k.seen.add(keyOf(&e))
			if isResumePoint(&e) {
				last = e.At.UnixNano()
			}
			return nil
		})
		if err == nil {
			k.warned = false
			resume = position{at: cmp.Or(last, watched), isEvent: last != 0}
			k.lastRead, k.lastRecorded = resume.at, resume.at
			return resume, true
		}
		k.warnOnce("cannot read the journal", err)
		if !retry.Sleep(ctx, pause) {
			return position{}, false
		}
	}
}

// isResumePoint reports whether Docker's event stream can be resumed from the time of the journal event e. It can if e
// came from Docker, or records how far the stream had been read.
func isResumePoint(e *runs.Event) bool { return e.Kind != runs.Watch || e.Action == runs.Seen }

// warnOnce logs only the first of consecutive failures.
func (k *recorder) warnOnce(message string, err error) {
	if !k.warned {
		k.log.Warn(message+"; trying again", "err", err)
	}
	k.warned = true
}

// run records queued events until ctx is done. If a midnight is then waiting for its comparison, run goes on for at
// most cfg.Patience, so that stopping the node does not cost two days their completeness.
func (k *recorder) run(ctx context.Context) {
	grace, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(k.cfg.Patience, cancel) })()
	k.grace = grace
	for ctx.Err() == nil {
		k.record(ctx, k.queue.pop(ctx, k.idleTime(), maxBatch))
	}
	for len(k.held) > 0 && k.listening.Load() && grace.Err() == nil {
		k.record(grace, k.queue.pop(grace, listDelay, maxBatch))
	}
}

// drain records what is left in the queue after the event stream has ended, for at most cfg.Patience.
func (k *recorder) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), k.cfg.Patience)
	defer cancel()
	for {
		k.releaseInDoubt(reasonNotCompared)
		if !k.write(ctx) {
			return
		}
		items := k.queue.tryPop(maxBatch)
		if len(items) == 0 {
			if k.lastRead == k.lastRecorded {
				return
			}
			k.mark()
		}
		k.record(ctx, items)
	}
}

// record processes items in order, and writes the resulting events to the journal.
func (k *recorder) record(ctx context.Context, items []item) {
	k.inspections, k.slow = map[string]*inspection{}, false
	for _, i := range k.inspectBatch(ctx, items) {
		switch {
		case i.client != nil:
			k.engine, k.resumedAt = i.client, k.lastRead
			k.days.connect(i.client.connected)
			k.checkStepBack(i.client.connected.engine)
			k.listPodmanImages(ctx)
			k.requestList(ctx, 0)
		case i.listed != nil:
			k.reconcile(ctx, i.listed)
		case i.gap != nil:
			k.recordGap(i.gap)
			if i.gap.reason == reasonFull {
				k.listPodmanImages(ctx)
				k.requestList(ctx, 0)
			}
		case i.event.kind == "":
			k.advanceTo(ctx, i.event)
		default:
			k.advanceTo(ctx, i.event)
			k.translate(ctx, i.event)
		}
	}
	k.pollUnstarted(ctx)
	if k.lastRead-k.lastRecorded > markInterval && len(k.out)+len(k.held) == 0 {
		k.mark()
	}
	if len(k.held) > 0 && k.awaited == nil {
		k.requestList(ctx, 0)
	}
	k.checkIdleDay(ctx)
	k.write(ctx)
}

// add appends e to the events that wait to be written, behind any held ones.
func (k *recorder) add(e runs.Event) {
	if len(k.held) > 0 {
		k.held = append(k.held, e)
	} else {
		k.out = append(k.out, e)
	}
}

// mark adds a journal event that records how far the Docker Engine's event stream has been read, so that a restart can
// resume there.
func (k *recorder) mark() {
	k.add(runs.Event{At: time.Unix(0, k.lastRead).UTC(), Kind: runs.Watch, Action: runs.Seen})
}

func (k *recorder) recordGap(g *gap) {
	k.stats.gaps.Add(1)
	k.gapAt = g.until
	k.resumedAt = min(k.resumedAt, g.until) // the clock may have been set back
	e := runs.Event{At: time.Unix(0, g.until).UTC(), Kind: runs.Watch, Action: runs.Gap, Why: g.reason}
	if g.since <= g.until {
		since := time.Unix(0, g.since).UTC()
		if g.since < k.days.watched && k.days.watched <= g.until { // it was quiet, but connected
			since = time.Unix(0, k.days.watched).UTC()
		}
		e.Since = &since
		k.advanceDay(since, nil)
	} else {
		k.days.today, k.days.watched = time.Time{}, 0
	}
	k.releaseInDoubt(reasonNotCompared) // the midnights before the gap
	k.days.apply(&e)
	k.containers.apply(&e)
	k.advanceDay(e.At, &e)
	k.releaseInDoubt(g.reason) // those within it
	k.add(e)
}

// emit adds e to the events waiting to be written to the journal, unless it was already recorded.
func (k *recorder) emit(e runs.Event) {
	if !k.seen.add(keyOf(&e)) {
		return
	}
	k.checkRunningSet(&e)
	k.containers.apply(&e)
	k.stored.apply(&e)
	k.trackUnstarted(&e)
	k.days.apply(&e)
	k.add(e)
}

// write appends the current batch to the journal, retrying on errors. It returns false if ctx is done. Later events
// must then not be written ahead of the batch, because the next watcher resumes after the last one written.
func (k *recorder) write(ctx context.Context) bool {
	backoff := retry.Backoff{Min: k.cfg.Pause, Max: maxWriteBackoff}
	pause, size := backoff.Min, k.journal.Size()
	for len(k.out) > 0 {
		// Cancelling an append would leave its outcome unknown.
		err := k.journal.Append(context.WithoutCancel(ctx), k.out)
		if err != nil {
			k.warnOnce("cannot save container events", err)
			if !retry.Sleep(ctx, pause) {
				return false
			}
			pause = backoff.Next(pause)
			k.dropRecorded(ctx, size)
			continue
		}
		if k.warned {
			k.log.Info("container events are saved again")
		}
		k.warned = false
		for i := range k.out {
			if !daylist.Has(&k.out[i]) {
				k.stats.kept.Add(1)
			}
			if isResumePoint(&k.out[i]) {
				k.lastRecorded = k.out[i].At.UnixNano()
			}
		}
		k.out = k.out[:0]
	}
	return ctx.Err() == nil
}

// dropRecorded removes from the batch the events that a failed append wrote anyway, at journal index from or later.
func (k *recorder) dropRecorded(ctx context.Context, from uint64) {
	has := map[eventKey]bool{}
	err := k.journal.Read(ctx, from, func(_ uint64, e runs.Event) error {
		has[keyOf(&e)] = true
		return nil
	})
	if err != nil {
		return // an unreadable journal accepts no appends either
	}
	k.out = slices.DeleteFunc(k.out, func(e runs.Event) bool { return has[keyOf(&e)] })
}
