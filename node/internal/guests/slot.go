package guests

import (
	"context"
	"time"
)

// admit waits until q may be answered. Clients request all layers at once, and abort the pull if one request fails
// or gets no header for 30 seconds (containerd 2.3). So while another request of the address is running, q goes on
// without a slot, and its download trickles until it gets one. Stalled downloads end by their write deadline.
func (d *Server) admit(q *request) error {
	for range 2 {
		if q.w.slot.await(q.Context()) || q.Context().Err() == nil && q.from.running.Load() > 0 {
			return nil
		}
	}
	return tooManyRequests(time.Minute, "this node serves %d downloads already; try again in a minute%s",
		maxRequests, d.alternativeHintFor(q))
}

// A slot is a request's claim to be served at full speed. It counts against the limit of the guest's address and
// against that of the server. Only the request's goroutine uses it.
type slot struct {
	server *Server
	from   *visitor

	hasAddressSlot bool
	markIdle       func() // set once both limits have admitted the request
}

// await waits for the slot for up to half of Config.Patience, and reports whether the request has it.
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

// nextChunk returns the maximum size of the next write. The downloads of an address share its line, so they also
// share the chunkSize that it must read before the write deadline.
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
