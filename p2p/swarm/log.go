package swarm

import (
	"context"
	"log/slog"

	alog "github.com/anacrolix/log"
)

// debugHandler demotes all of anacrolix's log records to debug level. This package logs what operators need to know
// itself.
type debugHandler struct{ slog.Handler }

func (q debugHandler) Enabled(ctx context.Context, _ slog.Level) bool {
	return q.Handler.Enabled(ctx, slog.LevelDebug)
}

func (q debugHandler) Handle(ctx context.Context, r slog.Record) error {
	r.Level = slog.LevelDebug
	_ = q.Handler.Handle(ctx, r) // anacrolix/log panics on an error, such as that of a closed or full log
	return nil
}

func (q debugHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return debugHandler{q.Handler.WithAttrs(attrs)}
}
func (q debugHandler) WithGroup(name string) slog.Handler {
	return debugHandler{q.Handler.WithGroup(name)}
}

// librarySlog returns the logger for the anacrolix client.
func librarySlog(log *slog.Logger) *slog.Logger { return slog.New(debugHandler{log.Handler()}) }

// libraryLog returns the logger for the DHT server, which needs anacrolix's own logger type.
func libraryLog(log *slog.Logger) alog.Logger {
	legacy := alog.NewLogger("dht")
	legacy.SetHandlers(alog.SlogHandlerAsHandler{SlogHandler: debugHandler{log.Handler()}})
	return legacy
}
