// Package tally computes per-image run statistics for this machine: the days on which an image ran, the days on which
// it failed, and how its containers exited. They are derived from the journal and can be rebuilt from it.
//
// Days are in UTC. The statistics are saved as JSON lines: a header with the journal position, then a line for each
// image and each running container:
//
//	{"version":1,"journal":5577006791947779410,"next":5210,"today":20808}
//	{"image":"sha256:…","config":"sha256:…","digest":"sha256:…","name":"nginx:1.27","ran":[…],"bad":[…],"ends":{"clean":4},"last":20808}
//	{"container":"4f1c…","of":"sha256:…","since":20801}
package tally

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Journal is the source of the counted events. *journal.Journal implements it.
type Journal interface {
	Number() uint64 // identifies the journal; 0 if it has no entries yet
	Size() uint64
	Grown() <-chan struct{}
	Read(ctx context.Context, from uint64, f func(n uint64, e runs.Event) error) error
}

const (
	// maxImages and maxRunning limit the tracked images and containers. The least recently run images are evicted.
	maxImages, maxRunning = 100_000, 100_000
	// saveInterval is how often the statistics are saved while they change.
	saveInterval = 10 * time.Minute
)

// Tally maintains per-image run statistics by following a journal. It is safe for concurrent use.
type Tally struct {
	// Known, if not nil, returns the manifest digest of an image that Docker knows only by name and config digest,
	// such as one loaded from a file. It returns "" if the digest is unknown. Set it before Run.
	Known func(name, config string) string

	journal Journal
	file    string
	now     func() time.Time
	log     *slog.Logger

	mu      sync.RWMutex
	number  uint64 // ID of the journal whose events are counted
	next    uint64 // number of the first journal entry that is not counted yet
	today   day
	last    day // day of the last event with a plausible time
	images  map[string]*image
	list    []*image            // all tracked images; four times faster to iterate than a map
	running map[string]*running // keyed by container ID
	byRoot  map[string]map[*image]bool
	// byName holds the image that last ran under each name. One image can have any number of names.
	byName *lru.LRU[string, *image]
}

// running is the state of a running container.
type running struct {
	imageKey string // key of the container's image in Tally.images
	seen     day    // last day on which the container was counted as running
	name     string // the container's name; "" if an older version saved this record
	ref      string // the image name that it was created from; "" if that is unknown, or was an ID
}

// Open loads the statistics saved in file. If they are unreadable or belong to another journal, Run recomputes them.
// now must return a lower bound on the true time, and is used to count running days. known sets [Tally.Known], and may
// be nil.
func Open(
	j Journal, file string, known func(name, config string) string, now func() time.Time, log *slog.Logger,
) *Tally {
	t := &Tally{Known: known, journal: j, file: file, now: now, log: log}
	t.reset()
	if err := t.load(); err != nil {
		log.Warn("rebuilding image run statistics from the journal", "err", err)
		t.reset()
	}
	return t
}

func (t *Tally) reset() {
	t.number, t.next, t.today, t.last = 0, 0, dayOf(t.now()), 0
	t.images, t.list, t.running = map[string]*image{}, nil, map[string]*running{}
	t.byRoot, t.byName = map[string]map[*image]bool{}, lru.New[string, *image](maxImages)
}

// Run follows the journal until ctx ends.
func (t *Tally) Run(ctx context.Context) {
	saved := t.now()
	for ctx.Err() == nil {
		grown := t.journal.Grown()
		changed, err := t.catchUp(ctx)
		if err != nil && ctx.Err() == nil {
			t.log.Warn("cannot update image run statistics", "err", err)
		}
		if changed && t.now().Sub(saved) >= saveInterval {
			t.persist()
			saved = t.now()
		}
		select {
		case <-ctx.Done():
		case <-grown:
		}
	}
	t.persist()
}

func (t *Tally) persist() {
	if err := t.save(); err != nil {
		t.log.Warn("cannot save image run statistics; they will be rebuilt after a restart", "err", err)
	}
}

// batchSize is the maximum number of events counted while holding the lock.
const batchSize = 1000

// errFull stops Journal.Read when a batch is full.
var errFull = errors.New("enough at once")

// catchUp counts the journal entries added since the last call, and reports whether there were any.
func (t *Tally) catchUp(ctx context.Context) (changed bool, err error) {
	if n := t.journal.Number(); n != t.number {
		t.mu.Lock()
		if t.number != 0 { // a restore started a new journal; keep the counted days
			t.running = map[string]*running{}
		}
		t.number, t.next = n, 0
		t.mu.Unlock()
	}
	for ctx.Err() == nil && t.next < t.journal.Size() {
		events, next := make([]runs.Event, 0, batchSize), t.next
		err := t.journal.Read(ctx, t.next, func(n uint64, e runs.Event) error {
			events, next = append(events, e), n+1
			if len(events) == batchSize {
				return errFull
			}
			return nil
		})
		switch {
		case err == nil:
			next = max(next, t.next+1) // skip corrupt entries at the end
		case !errors.Is(err, errFull):
			return changed, err
		}
		t.mu.Lock()
		for _, e := range events {
			t.count(e)
		}
		t.next = next
		t.mu.Unlock()
		changed = true
	}
	return changed, nil
}

// count counts one event; the caller holds t.mu.
func (t *Tally) count(e runs.Event) {
	today := t.dayOf(e.At)
	e.At = today.start()
	t.advance(today)
	if e.Kind == runs.Watch && e.Action == runs.Found {
		t.onFound(e, today)
	}
	if e.Kind != runs.Container {
		return
	}
	switch e.Action {
	case runs.Start, runs.Unpause, runs.Restart:
		t.onRunning(e, today)
	case runs.Die, runs.StartFailed:
		i := t.image(e)
		t.onEnded(e.ID, today)
		i.ran.set(today)
		if e.Class.IsBad() {
			i.bad.set(today)
		}
		if i.ends == nil {
			i.ends = map[runs.Class]int{}
		}
		i.ends[e.Class]++
	case runs.Destroy:
		t.onEnded(e.ID, today)
	case runs.Rename:
		t.setContainerName(e)
	}
}

const (
	// maxClockLead is how many days an event may be ahead of Tally.now and still be trusted. The machine may have been
	// suspended that long.
	maxClockLead day = 30
	// firstDay is 2026-01-01. No journal is older, so earlier times come from a wrong clock.
	firstDay day = 20_454
)

// dayOf returns the day on which to count an event. An implausible time, such as 1970 or the far future, maps to the
// previous event's day, so that it neither expires counted days nor invents new ones.
func (t *Tally) dayOf(at time.Time) day {
	d, now := dayOf(at), dayOf(t.now())
	if d >= firstDay && d <= now+maxClockLead {
		t.last = d
		return d
	}
	if t.last == 0 {
		return now
	}
	return t.last
}

// onFound handles an event about a container that was discovered without its start or exit being observed. It tracks
// the container if it is running, paused or restarting, and otherwise stops tracking it.
func (t *Tally) onFound(e runs.Event, today day) {
	switch e.Why {
	case "running", "paused", "restarting": // Docker's state names
		t.onRunning(e, today)
	default:
		delete(t.running, e.ID) // exit time unknown, so count no further days
	}
}

func (t *Tally) onRunning(e runs.Event, today day) {
	i := t.image(e)
	i.ran.set(today)
	if t.running[e.ID] == nil && len(t.running) < maxRunning {
		r := &running{imageKey: i.id, seen: today}
		if !i.hasID(e.Image) {
			r.ref = e.Image
		}
		t.running[e.ID] = r
	}
	t.setContainerName(e)
}

// onEnded counts a container's running days through today, and stops tracking it.
func (t *Tally) onEnded(container string, today day) {
	if r := t.running[container]; r != nil {
		t.countRunningDays(r, today)
		delete(t.running, container)
	}
}

// countRunningDays marks the days from r.seen through today as days on which r's image ran.
func (t *Tally) countRunningDays(r *running, today day) {
	if i := t.images[r.imageKey]; i != nil {
		for d := max(r.seen, today-windowDays); d <= today; d++ {
			i.ran.set(d)
		}
		i.last = max(i.last, today)
	}
	r.seen = max(r.seen, today)
}

// advance moves the current day forward to today, and drops each image's history beyond the last windowDays days.
func (t *Tally) advance(today day) {
	if today <= t.today {
		return
	}
	for _, i := range t.list {
		i.ran.clearRange(t.today+1, today)
		i.bad.clearRange(t.today+1, today)
	}
	t.today = today
}

// countAllRunning brings the day counts of all running containers up to today.
func (t *Tally) countAllRunning() {
	t.mu.Lock()
	defer t.mu.Unlock()
	today := dayOf(t.now())
	if today < t.today {
		return
	}
	t.advance(today)
	for _, r := range t.running {
		if r.seen < today {
			t.countRunningDays(r, today)
		}
	}
}
