package watch

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	maxUnstarted = 256
	// The delay between inspections of a container that has not started grows from minStartPoll to maxStartPoll.
	minStartPoll = time.Second
	maxStartPoll = time.Minute
)

// A startPoll schedules the next inspection of a container that has never started.
type startPoll struct {
	due   time.Time
	delay time.Duration
}

// trackUnstarted updates from a journal event which containers have never started.
func (k *recorder) trackUnstarted(e *runs.Event) {
	switch e.Action {
	case runs.Create:
		k.unstarted.Set(e.ID, &startPoll{due: time.Now().Add(minStartPoll), delay: minStartPoll})
	case runs.Start, runs.StartFailed, runs.Destroy:
		k.unstarted.Delete(e.ID)
	case runs.Found:
		if e.Why != created {
			k.unstarted.Delete(e.ID)
		}
	}
}

// idleTime returns how long the recorder may wait for events before it calls pollUnstarted again.
func (k *recorder) idleTime() time.Duration {
	if k.unstarted.Len() > 0 {
		return minStartPoll
	}
	return maxStartPoll
}

// pollUnstarted records the failed first starts that cause no event at all: podman's, and those of Docker containers
// that use another container's network. Only the container's state shows them.
func (k *recorder) pollUnstarted(ctx context.Context) {
	if k.engine == nil || !k.listening.Load() {
		return
	}
	var ids []string
	now := time.Now()
	for id, p := range k.unstarted.All() {
		if !p.due.After(now) {
			p.delay = retry.Backoff{Min: minStartPoll, Max: maxStartPoll}.Next(p.delay)
			p.due = now.Add(p.delay)
			ids = append(ids, id)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Patience)
	defer cancel()
	k.inspect(ctx, ids)
	for _, id := range ids {
		switch i := k.inspections[id]; {
		case i == nil:
		case !i.started.IsZero(), !k.engine.podman && !i.sharesNetwork: // events show what happens to it
			k.unstarted.Delete(id)
		case i.startFailed:
			// The Engine does not say when. The stream resumes from this time, so it must be that of a real event.
			k.emitStartFailure(ctx, id, k.lastRead)
		}
	}
}
