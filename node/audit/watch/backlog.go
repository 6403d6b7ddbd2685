package watch

import "time"

const (
	// maxEventDelay is how late, in nanoseconds, an event may be read before it counts as part of a backlog.
	maxEventDelay = int64(200 * time.Millisecond)
	// riskyBacklog is the length of a backlog after which events may be missing. Docker buffers 1,024 events for a
	// listener, and drops further ones without saying so. Half of that leaves a margin.
	riskyBacklog = 512
	// backlogReadTime is how long the reader gets for the rest of such a backlog, before it reconnects.
	backlogReadTime = time.Second
)

// backlog counts the events that piled up while the reader stalled, for example because the process was suspended.
// Times are Unix nanoseconds by the Engine's clock.
type backlog struct {
	offset int64 // the Engine's clock is at least this far ahead of the local one
	end    int64 // events before this time were already waiting when the reader woke up
	length int
}

func newBacklog(connected clockReading) backlog {
	return backlog{offset: connected.engine.UnixNano() - connected.local.UnixNano()}
}

// add counts an event that has just been read. It starts a new backlog unless the event belongs to the current one.
func (b *backlog) add(at int64) {
	local := time.Now().UnixNano()
	b.offset = max(b.offset, at-local)
	if !b.includes(at) {
		b.end, b.length = local+b.offset-maxEventDelay, 0
	}
	if b.includes(at) {
		b.length++
	}
}

func (b *backlog) includes(at int64) bool { return at < b.end }

// isRisky reports whether Docker may have dropped events after the backlog's last one.
func (b *backlog) isRisky() bool { return b.length >= riskyBacklog }
