package watch

import (
	"context"
	"slices"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxBatch = 1024
	// maxWriteBackoff is how long a journal that took nothing is left alone: meanwhile all that
	// happens waits in memory, and a full disk may have room any time.
	maxWriteBackoff = 5 * time.Second
	// maxReplayed is how many events of the journal are read at the beginning.
	maxReplayed = 100_000
	// markInterval is how long nothing may be kept, while the Engine tells something, until a mark says up
	// to where all was read.
	markInterval = int64(10 * time.Minute)
	// listDelay is how long events may take that came before a list of containers.
	listDelay = time.Second
	// gapGrace is how long after a gap an end may be due to a kill that fell into it.
	gapGrace = int64(30 * time.Second)
)

// recorder makes events for the journal of what was read.
type recorder struct {
	*Watcher
	engine     *engineClient // nil: none yet
	containers containerCache
	imageInfos *cache.LRU[string, *imageInfo]
	execs      *cache.LRU[uint64, string] // programs that run beside a container's own, by exec
	seen       dedupWindow

	lastRead, lastRecorded, gapAt int64 // times on the Engine's clock: of the last event read, the last kept, the last gap's end

	inspections map[string]*inspection // of this batch
	slow        bool                   // no images are inspected any more for this batch
	out         []runs.Event           // of this batch
	warned      bool
}

func newRecorder(w *Watcher) *recorder {
	return &recorder{
		Watcher:    w,
		containers: newContainerCache(),
		imageInfos: cache.New[string, *imageInfo](maxImageInfos),
		execs:      cache.New[uint64, string](maxExecs),
		seen:       newDedupWindow(),
	}
}

// replay takes in what the journal has, and says when the last event of it was that an Engine
// remembers too; 0: there is none. It is not ok when ctx has ended.
func (k *recorder) replay(ctx context.Context) (last int64, ok bool) {
	backoff := retry.Backoff{Min: k.cfg.Pause, Max: maxBackoff}
	for pause := backoff.Min; ; pause = backoff.Next(pause) {
		from := k.journal.Size()
		from -= min(from, maxReplayed)
		err := k.journal.Read(ctx, from, func(_ uint64, e runs.Event) error {
			k.containers.apply(&e)
			k.seen.add(keyOf(&e))
			if isResumePoint(&e) {
				last = e.At.UnixNano()
			}
			return nil
		})
		if err == nil {
			k.warned = false
			k.lastRead, k.lastRecorded = last, last
			return last, true
		}
		k.warnOnce("cannot read the journal", err)
		if !retry.Sleep(ctx, pause) {
			return 0, false
		}
	}
}

// isResumePoint reports whether an event is one that an Engine tells again when it is asked, or a mark of
// the last one that it told.
func isResumePoint(e *runs.Event) bool { return e.Kind != runs.Watch || e.Action == runs.Seen }

// warnOnce warns once of what goes on failing.
func (k *recorder) warnOnce(message string, err error) {
	if !k.warned {
		k.log.Warn(message+"; trying again", "err", err)
	}
	k.warned = true
}

// run keeps what is read until ctx ends, and then what was read by then, if that is soon done.
func (k *recorder) run(ctx context.Context) {
	for ctx.Err() == nil {
		k.record(ctx, k.queue.pop(ctx, time.Minute, maxBatch))
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), k.cfg.Patience)
	defer cancel()
	for k.write(last) {
		items := k.queue.tryPop(maxBatch)
		if len(items) == 0 {
			if k.lastRead == k.lastRecorded {
				return
			}
			k.mark()
		}
		k.record(last, items)
	}
}

// record does what is to be done for items, in their order, and writes to the journal.
func (k *recorder) record(ctx context.Context, items []item) {
	k.inspections, k.slow = map[string]*inspection{}, false
	for _, i := range k.inspectBatch(ctx, items) {
		switch {
		case i.client != nil:
			k.engine = i.client
			k.listLater(ctx)
		case i.listed != nil:
			k.reconcile(ctx, i.listed)
		case i.gap != nil:
			k.recordGap(i.gap)
			if i.gap.reason == reasonFull {
				k.listLater(ctx)
			}
		case i.event.kind == "":
			k.lastRead = i.event.at
		default:
			k.lastRead = i.event.at
			k.translate(ctx, i.event)
		}
	}
	if k.lastRead-k.lastRecorded > markInterval && len(k.out) == 0 {
		k.mark()
	}
	k.write(ctx)
}

// mark notes up to where all was read.
func (k *recorder) mark() {
	k.out = append(k.out, runs.Event{At: time.Unix(0, k.lastRead).UTC(), Kind: runs.Watch, Action: runs.Seen})
}

func (k *recorder) recordGap(g *gap) {
	k.stats.gaps.Add(1)
	k.gapAt = g.until
	e := runs.Event{At: time.Unix(0, g.until).UTC(), Kind: runs.Watch, Action: runs.Gap, Why: g.reason}
	if g.since <= g.until {
		since := time.Unix(0, g.since).UTC()
		e.Since = &since
	}
	k.out = append(k.out, e)
}

// emit keeps an event, unless the journal has it.
func (k *recorder) emit(e runs.Event) {
	if !k.seen.add(keyOf(&e)) {
		return
	}
	k.containers.apply(&e)
	k.out = append(k.out, e)
}

// write puts what has come together into the journal, as soon as that takes it. When ctx ends
// before, it reports false, and nothing later may be written: the next watcher asks for all of it.
func (k *recorder) write(ctx context.Context) bool {
	backoff := retry.Backoff{Min: k.cfg.Pause, Max: maxWriteBackoff}
	pause, size := backoff.Min, k.journal.Size()
	for len(k.out) > 0 {
		// To end it halfway would leave open whether the journal has them.
		err := k.journal.Append(context.WithoutCancel(ctx), k.out)
		if err != nil {
			k.warnOnce("cannot save what containers do", err)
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
		k.stats.kept.Add(int64(len(k.out)))
		for i := range k.out {
			if isResumePoint(&k.out[i]) {
				k.lastRecorded = k.out[i].At.UnixNano()
			}
		}
		k.out = k.out[:0]
	}
	return ctx.Err() == nil
}

// dropRecorded leaves out what the journal has all the same, from a number on.
func (k *recorder) dropRecorded(ctx context.Context, from uint64) {
	has := map[eventKey]bool{}
	err := k.journal.Read(ctx, from, func(_ uint64, e runs.Event) error {
		has[keyOf(&e)] = true
		return nil
	})
	if err != nil {
		return // then it takes nothing, either
	}
	k.out = slices.DeleteFunc(k.out, func(e runs.Event) bool { return has[keyOf(&e)] })
}
