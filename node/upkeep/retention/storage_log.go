package retention

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// fullLinger is how long the node must have had free space before SpaceLog reports that. Without this delay, a node
// near its limit would log every change between full and not full.
const fullLinger = time.Minute

// A SpaceLog logs when the node runs out of space, and when it has space again. In between, each warning that a lack
// of space causes appears once, and its repetitions become debug messages.
type SpaceLog struct {
	log *slog.Logger

	mu          sync.Mutex
	began, last time.Time       // when the node was first and last seen full
	warned      map[string]bool // by message; nil while there is space
}

// NewSpaceLog returns a SpaceLog that writes to log. [Collector.WatchSpace] tells it when there is space again.
func NewSpaceLog(log *slog.Logger) *SpaceLog { return &SpaceLog{log: log} }

// Logger returns the logger that services should use. It passes records on to l's logger, but turns a repeated warning
// into a debug message if one of its attributes is an error that means a full disk or quota.
func (l *SpaceLog) Logger() *slog.Logger { return slog.New(spaceHandler{l.log.Handler(), l}) }

func (l *SpaceLog) observe(isFull bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if isFull {
		l.markFull()
	} else if l.warned != nil && time.Since(l.last) >= fullLinger {
		l.warned = nil
		l.log.Info("there is space for images again", "elapsed", l.last.Sub(l.began))
	}
}

// markFull records that the node is full now, and logs a warning if it was not before. The caller holds mu.
func (l *SpaceLog) markFull() {
	if l.last = time.Now(); l.warned == nil {
		l.began, l.warned = l.last, map[string]bool{}
		l.log.Warn("the disk or the storage quota is full; images that do not fit are passed on without being cached")
	}
}

// repeats records a warning about a lack of space, and reports whether it has appeared before.
func (l *SpaceLog) repeats(message string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.markFull()
	was := l.warned[message]
	l.warned[message] = true
	return was
}

type spaceHandler struct {
	slog.Handler
	space *SpaceLog
}

func (h spaceHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level == slog.LevelWarn && blamesSpace(r) && h.space.repeats(r.Message) {
		if r.Level = slog.LevelDebug; !h.Enabled(ctx, r.Level) {
			return nil
		}
	}
	return h.Handler.Handle(ctx, r)
}

func (h spaceHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return spaceHandler{h.Handler.WithAttrs(attrs), h.space}
}

func (h spaceHandler) WithGroup(name string) slog.Handler {
	return spaceHandler{h.Handler.WithGroup(name), h.space}
}

func blamesSpace(r slog.Record) bool {
	for a := range r.Attrs {
		if err, ok := a.Value.Any().(error); ok && api.IsFull(err) {
			return true
		}
	}
	return false
}
