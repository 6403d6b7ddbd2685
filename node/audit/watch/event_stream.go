package watch

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/reputation/runs"
)

const (
	// overlap is how far back from the last received event, in nanoseconds, the watcher resumes after a reconnect.
	// Docker may reorder events when it switches from replayed to live ones.
	overlap = int64(3 * time.Second)
	// reorderTolerance is how far out of time order, in nanoseconds, Docker's events may arrive after a reconnect
	// before the watcher assumes that events were lost.
	reorderTolerance = int64(100 * time.Millisecond)
	// initialLookback is how far into the past, in nanoseconds, the first connection to Docker requests events.
	initialLookback = int64(time.Hour)
	// clockSlack is how far, in nanoseconds, Docker's clock may be behind its last event before the watcher assumes
	// that the clock was set back. The clock is read only in whole seconds.
	clockSlack = int64(2 * time.Second)
)

// errBacklog ends a connection on which Docker may have dropped events. The next one recovers them, or finds the gap.
var errBacklog = errors.New("many events were read late")

// position is how far the event stream has been read.
type position struct {
	at      int64 // Unix nanoseconds; 0 before the first connection
	isEvent bool  // false if the Engine has sent no event yet, and at is only a time when the watcher was connected
}

// eventStream reads an Engine's events across reconnects.
type eventStream struct {
	*Watcher
	last position
}

// run streams events until ctx is done, and reconnects with backoff.
func (r *eventStream) run(ctx context.Context) {
	backoff := retry.Backoff{Min: r.cfg.Pause, Max: max(maxBackoff, r.cfg.Pause)}
	pause, warned := backoff.Min, false
	for {
		began := time.Now()
		err := r.connect(ctx)
		wasListening := r.listening.Swap(false)
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, errBacklog) {
			r.log.Debug("reconnecting to the Docker Engine", "err", err)
			continue
		}
		if wasListening {
			r.log.Info("the Docker Engine closed the connection", "err", err)
			warned = false
		} else if !warned {
			r.log.Warn("cannot watch the Docker Engine; trying again", "err", err, "hint", hintFor(err))
			warned = true
		}
		if time.Since(began) > time.Minute {
			pause = backoff.Min
		}
		if !retry.Sleep(ctx, pause) {
			return
		}
		pause = backoff.Next(pause)
	}
}

func (r *eventStream) connect(ctx context.Context) error {
	dial, err := r.cfg.Dial()
	if err != nil {
		return err
	}
	a := newEngineClient(dial, r.seed)
	defer a.close()
	now, err := r.clock(ctx, a)
	if err != nil {
		return err
	}
	a.connected = newClockReading(time.Unix(0, now))
	since, expected := r.last.at-overlap, r.last.at
	skipUntil := int64(0)
	var missing *gap
	switch {
	case r.last.at == 0:
		since = now - initialLookback
	case r.last.at > now+clockSlack: // the clock went back; start over and rely on deduplication
		since, expected = now-initialLookback, 0
		missing = &gap{r.last.at, now, reasonClock}
	case !r.last.isEvent: // ask for the whole history, since any older event shows that nothing was forgotten
		since, skipUntil = int64(time.Second), since
	}
	r.expected.Store(expected)
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	resp, err := a.get(ctx, "/events", url.Values{"since": {formatTimestamp(since)}})
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if r.last.at == 0 {
		r.last.at = now
	}
	r.listening.Store(true)
	r.queue.push(item{client: a})
	if missing != nil {
		r.queue.push(item{gap: missing})
	}
	r.log.Info("watching the Docker Engine")
	return r.listen(newEventDecoder(resp.Body, r.seed), a.connected, skipUntil, hangUp)
}

// clock returns the Engine's time in Unix nanoseconds, which also checks that it responds.
func (r *eventStream) clock(ctx context.Context, a *engineClient) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Patience)
	defer cancel()
	t, err := a.clock(ctx)
	return t.UnixNano(), err
}

// listen decodes, filters and queues Docker's events. It must do nothing slow, because a stalled reader slows Docker
// for all its clients. Events before skipUntil, in Unix nanoseconds, only show how far back Docker's history goes.
//
// After a risky backlog, listen returns errBacklog at the first event that may have followed a loss. If none comes, it
// calls hangUp to interrupt the read.
func (r *eventStream) listen(h *eventDecoder, connected clockReading, skipUntil int64, hangUp func()) error {
	late := newBacklog(connected)
	for {
		s, err := h.decode()
		if isSkippable(err) {
			r.stats.broken.Add(1)
			continue
		}
		if late.isRisky() && (err != nil || !late.includes(s.at)) {
			return errBacklog
		}
		if err != nil {
			return err
		}
		r.checkResume(s.at)
		if s.at < skipUntil {
			continue
		}
		r.last = position{at: s.at, isEvent: true}
		s.replayed = s.at < connected.engine.UnixNano()
		if !s.replayed {
			late.add(s.at)
		}
		if late.isRisky() && r.listening.Load() {
			r.listening.Store(false) // no list may be compared until the reconnect has shown what was lost
			time.AfterFunc(backlogReadTime, hangUp)
		}
		if !isRelevant(s) {
			r.stats.passed.Add(1)
			s = &engineEvent{at: s.at} // keep only the time, as the read position
		}
		r.queue.push(item{event: s})
	}
}

// checkResume detects events lost during a reconnect. at is the time of an event that has just arrived. The Engine
// should replay the last event of the previous connection, or an older one. If a later event comes first, the Engine
// has lost history, and checkResume queues a record of the gap. recorder.reconcile handles the case where none arrives.
func (r *eventStream) checkResume(at int64) {
	switch last := r.expected.Load(); {
	case last == 0:
	case at <= last:
		r.expected.Store(0)
	case at > last+reorderTolerance && r.expected.CompareAndSwap(last, 0):
		r.queue.push(item{gap: &gap{last, at, reasonForgotten}})
	}
}

// isSkippable reports whether err affects only one event, so that decoding can continue.
func isSkippable(err error) bool {
	return errors.Is(err, errMalformed) || errors.Is(err, errTooLong)
}

// isRelevant reports whether an event is recorded, or is needed to interpret other events.
func isRelevant(s *engineEvent) bool {
	switch s.kind {
	case string(runs.Container):
		return containerActions[s.action] != ""
	case string(runs.Image):
		return imageActions[s.action] != ""
	case "network":
		return s.containerID != "" && (s.action == "connect" || s.action == "disconnect")
	}
	return false
}

// hintFor returns advice for the user on how to fix err, an error from watching the Docker Engine's events.
func hintFor(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "add this node's user to the group docker, or set DOCKER_HOST to a proxy that allows GET requests"
	}
	return "start Docker or podman.socket, or set DOCKER_HOST to its address"
}
