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
	// overlap is asked for again after a connection was lost: where what the Engine remembers
	// meets what happens, two events may change their places.
	overlap = int64(3 * time.Second)
	// reorderTolerance is how much later an event may be that comes before another.
	reorderTolerance = int64(100 * time.Millisecond)
	// initialLookback is how far back the first reading goes.
	initialLookback = int64(time.Hour)
	// clockSlack is how much earlier than the last event the Engine's clock may be, which is
	// told in whole seconds.
	clockSlack = int64(2 * time.Second)
)

// eventStream follows one Engine over its connections.
type eventStream struct {
	*Watcher
	last int64 // time of the last event that was read; 0: none yet
}

// run streams events until ctx is done, and reconnects with backoff.
func (r *eventStream) run(ctx context.Context) {
	backoff := retry.Backoff{Min: r.cfg.Pause, Max: max(maxBackoff, r.cfg.Pause)}
	pause, warned := backoff.Min, false
	for {
		began := time.Now()
		err := r.connect(ctx)
		if ctx.Err() != nil {
			return
		}
		if r.listening.Swap(false) {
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
	since, expected := r.last-overlap, r.last
	var missing *gap
	switch {
	case r.last == 0:
		since = now - initialLookback
	case r.last > now+clockSlack: // it was ahead for a while, or is behind now: what is known is passed over
		since, expected = now-initialLookback, 0
		missing = &gap{r.last, now, reasonClock}
	}
	r.expected.Store(expected)
	resp, err := a.get(ctx, "/events", url.Values{"since": {formatTimestamp(since)}})
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	r.queue.push(item{client: a})
	if missing != nil {
		r.queue.push(item{gap: missing})
	}
	r.listening.Store(true)
	r.log.Info("watching the Docker Engine")
	return r.listen(newEventDecoder(resp.Body, r.seed), now)
}

// clock asks the Engine for its time, and so whether it answers.
func (r *eventStream) clock(ctx context.Context, a *engineClient) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Patience)
	defer cancel()
	t, err := a.clock(ctx)
	return t.UnixNano(), err
}

// listen reads, cuts and queues, and does nothing else: an Engine whose reader stalls slows
// down for everybody. What happened before past it tells from memory.
func (r *eventStream) listen(h *eventDecoder, past int64) error {
	for {
		s, err := h.decode()
		if isSkippable(err) {
			r.stats.broken.Add(1)
			continue
		}
		if err != nil {
			return err
		}
		r.checkResume(s.at)
		r.last = s.at
		s.replayed = s.at < past
		if !isRelevant(s) {
			r.stats.passed.Add(1)
			s = &engineEvent{at: s.at} // up to where all was read
		}
		r.queue.push(item{event: s})
	}
}

// checkResume sees whether the last event of an earlier connection comes again. Where later ones come
// instead, those between them are forgotten. Where nothing comes, see keeper.compare.
func (r *eventStream) checkResume(at int64) {
	switch last := r.expected.Load(); {
	case last == 0:
	case at == last:
		r.expected.Store(0)
	case at > last+reorderTolerance && r.expected.CompareAndSwap(last, 0):
		r.queue.push(item{gap: &gap{last, at, reasonForgotten}})
	}
}

// isSkippable reports whether an error is of one event, and the stream goes on.
func isSkippable(err error) bool {
	return errors.Is(err, errMalformed) || errors.Is(err, errTooLong)
}

// isRelevant reports whether an event is kept, or helps to understand others.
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

// hintFor says what to do about an Engine that cannot be watched.
func hintFor(err error) string {
	if errors.Is(err, fs.ErrPermission) {
		return "add this node's user to the group docker, or set DOCKER_HOST to a proxy that allows GET requests"
	}
	return "start Docker or podman.socket, or set DOCKER_HOST to its address"
}
