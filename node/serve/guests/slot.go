package guests

import (
	"context"
	"time"
)

// admit waits until the limits on concurrent requests allow q, and returns an error on timeout. Clients request all
// layers at once, and abort the pull if one request fails or gets no header for 30 seconds (containerd 2.3). So if the
// same IP address has another request running, q proceeds anyway, but is served very slowly until the limits allow it.
// Stalled downloads end by their write deadline.
func (d *Server) admit(q *request) error {
	for range 2 {
		if q.w.slot.await(q.Context()) || (q.Context().Err() == nil && q.from.running.Load() > 0) {
			return nil
		}
	}
	return tooManyRequests(time.Minute, "this node serves %d downloads already; try again in a minute%s",
		maxRequests, d.alternativeHintFor(q))
}

// A slot is one request's permit to be served at full speed. It counts against two limits on concurrent requests: that
// of the client's IP address and that of the server. Only the request's goroutine uses it.
type slot struct {
	server *Server
	from   *visitor

	hasAddressSlot bool
	markIdle       func() // marks the connection as idle again; nil until the slot is acquired
}

// await waits up to half of Config.Patience for the concurrency limits to admit the request, and reports whether they
// have.
func (s *slot) await(ctx context.Context) bool {
	if s.isHeld() {
		return true
	}
	// At the connection limit, a waiting connection counts as idle. Restart its idle time, so that others close first.
	s.server.conns.markActive(ctx)()

	ctx, cancel := context.WithTimeout(ctx, s.server.Patience/2)
	defer cancel()
	s.hasAddressSlot = s.hasAddressSlot || acquire(ctx, s.from.slots)
	if !s.hasAddressSlot || !acquire(ctx, s.server.slots) {
		return false
	}
	s.from.running.Add(1)
	s.markIdle = s.server.conns.markActive(ctx)
	return true
}

func (s *slot) isHeld() bool { return s.markIdle != nil }

// nextChunk returns the maximum size of the response's next write. Downloads to one IP address share its bandwidth, so
// chunkSize is divided among them to let each meet its write deadline.
func (s *slot) nextChunk() int64 {
	if !s.isHeld() {
		return trickleSize
	}
	return chunkSize / s.from.running.Load()
}

func (s *slot) release() {
	if s.isHeld() {
		s.markIdle()
		s.from.running.Add(-1)
		<-s.server.slots
	}
	if s.hasAddressSlot {
		<-s.from.slots
	}
}

// acquire takes one unit of semaphore. It returns false if ctx ends first.
func acquire(ctx context.Context, semaphore chan<- struct{}) bool {
	select {
	case semaphore <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}
