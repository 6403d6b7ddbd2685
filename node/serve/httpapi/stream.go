package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// writeTimeout is how long a write to a stalled client may block.
const writeTimeout = 30 * time.Second

// flushInterval is how often a stream writes its progress.
const flushInterval = 100 * time.Millisecond

// streamFunc is a long-running operation that reports its progress.
type streamFunc[Req, Res any] = func(context.Context, Req, func(api.Progress)) (Res, error)

// handleStream serves route with run.
func handleStream[Req, Res any](routes registrar, route api.Stream[Req, Res], run streamFunc[Req, Res]) {
	routes.Handle(route.Pattern, decoding(streaming(run)))
}

// streaming returns a handler that writes progress lines while run works, and ends with the result or the error. An
// error before the first line is sent with its own HTTP status.
func streaming[Req, Res any](run streamFunc[Req, Res]) func(http.ResponseWriter, *http.Request, Req) {
	return func(w http.ResponseWriter, r *http.Request, req Req) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		l := newProgressWriter(w)
		stop := l.startFlusher(flushInterval, cancel)
		res, err := run(ctx, req, l.add)
		stop()
		if err != nil && !l.begun {
			writeError(w, err)
			return
		}
		l.finish(res, err)
	}
}

// progressWriter writes a streaming response. Between flushes it keeps only the newest update of each step and item,
// so a slow reader never blocks the operation. An item's first nonzero progress is flushed at once.
type progressWriter struct {
	w     http.ResponseWriter
	rc    *http.ResponseController
	begun bool // whether the HTTP response has started; used only by the writing goroutine

	mu        sync.Mutex
	queued    []api.Progress      // progress updates not yet written to the client; guarded by mu
	positions map[progressKey]int // index in queued of the update for each step and item; guarded by mu

	active  map[progressKey]bool // progress bars that have moved past zero; guarded by mu
	started chan struct{}        // requests a flush when a progress bar first moves past zero
}

type progressKey struct{ step, item string }

func newProgressWriter(w http.ResponseWriter) *progressWriter {
	rc := http.NewResponseController(w)
	// The body has been read; from here a read only notices that the client
	// left. Writers that cannot set deadlines (in process) need none.
	_ = rc.SetReadDeadline(time.Time{})
	return &progressWriter{w: w, rc: rc, positions: map[progressKey]int{}, active: map[progressKey]bool{}, started: make(chan struct{}, 1)}
}

func (l *progressWriter) add(p api.Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	of := progressKey{p.Step, p.Item}
	if p.Done > 0 && !l.active[of] {
		l.active[of] = true
		defer func() {
			select {
			case l.started <- struct{}{}:
			default:
			}
		}()
	}
	if i, ok := l.positions[of]; ok {
		l.queued[i] = p
		return
	}
	l.positions[of] = len(l.queued)
	l.queued = append(l.queued, p)
}

// startFlusher starts a goroutine that flushes queued progress periodically and when an item starts. It calls gone if
// a write fails. stop waits for the goroutine to exit; the caller may then write.
func (l *progressWriter) startFlusher(interval time.Duration, gone context.CancelFunc) (stop func()) {
	quit, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-quit:
				return
			case <-tick.C:
			case <-l.started:
			}
			if err := l.flush(); err != nil {
				gone()
				return
			}
		}
	}()
	return func() { close(quit); <-ended }
}

func (l *progressWriter) flush() error {
	l.mu.Lock()
	queued := l.queued
	l.queued, l.positions = nil, map[progressKey]int{}
	l.mu.Unlock()
	if len(queued) == 0 {
		return nil
	}
	for i := range queued {
		if err := l.write(api.StreamLine{Progress: &queued[i]}); err != nil {
			return err
		}
	}
	return l.rc.Flush()
}

// finish writes the pending progress updates, then ends the response with the operation's result res or its error err.
func (l *progressWriter) finish(res any, err error) {
	if l.flush() != nil {
		return
	}
	var last api.StreamLine
	if err == nil {
		last.Result, err = json.Marshal(res)
	}
	if err != nil {
		last.Error, _ = wireError(err)
	}
	if l.write(last) == nil {
		_ = l.rc.Flush() // fails only if the client has disconnected
	}
}

func (l *progressWriter) write(v api.StreamLine) error {
	if !l.begun {
		l.begun = true
		l.w.Header().Set("Content-Type", "application/x-ndjson")
		l.w.Header().Set("X-Content-Type-Options", "nosniff")
		l.w.Header().Set("Cache-Control", "no-store")
	}
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_ = l.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	_, err = l.w.Write(append(b, '\n'))
	return err
}
