package transport

import (
	"context"
	"io"
	"sync"
)

const (
	copyBuffer   = 256 << 10
	progressStep = 1 << 20 // bytes of a blob or file that are read between two progress updates
)

// Progress receives progress updates, in bytes. item is a blob's digest or, if that is not yet known, a path inside
// the source. total is -1 if unknown. An item's last update has done == total. Calls are serialized. A Progress may be
// nil.
type Progress func(item string, done, total int64)

// meter passes progress updates from concurrent blob copies to a Progress callback, one call at a time.
type meter struct {
	report Progress
	mu     sync.Mutex
}

func (m *meter) emit(item string, done, total int64) {
	if m.report == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.report(item, done, total)
}

// reader wraps r to report progress, and to fail once ctx is done.
func (m *meter) reader(ctx context.Context, item string, total int64, r io.Reader) *meterReader {
	return &meterReader{ctx: ctx, m: m, item: item, total: total, r: r}
}

type meterReader struct {
	ctx            context.Context
	m              *meter
	r              io.Reader
	item           string
	total          int64
	done, reported int64
	wasFinished    bool
}

func (r *meterReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, context.Cause(r.ctx)
	}
	n, err := r.r.Read(p)
	r.done += int64(n)
	if r.done-r.reported >= progressStep && (r.total < 0 || r.done < r.total) {
		r.reported = r.done
		r.m.emit(r.item, r.done, r.total)
	}
	return n, err
}

// finish reports the item as complete, even if it was not fully read.
func (r *meterReader) finish() {
	if r.total < 0 {
		r.total = r.done
	}
	if !r.wasFinished {
		r.wasFinished = true
		r.m.emit(r.item, r.total, r.total)
	}
}
