package swarm

import (
	"context"
	"log/slog"

	alog "github.com/anacrolix/log"
)

// debugHandler hands anacrolix's records on at debug level, whatever it thinks of their
// importance: what an operator should act on, this package logs itself.
type debugHandler struct{ slog.Handler }

func (q debugHandler) Enabled(ctx context.Context, _ slog.Level) bool {
	return q.Handler.Enabled(ctx, slog.LevelDebug)
}

func (q debugHandler) Handle(ctx context.Context, r slog.Record) error {
	r.Level = slog.LevelDebug
	return q.Handler.Handle(ctx, r)
}

func (q debugHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return debugHandler{q.Handler.WithAttrs(attrs)}
}
func (q debugHandler) WithGroup(name string) slog.Handler {
	return debugHandler{q.Handler.WithGroup(name)}
}

// librarySlog is what the client logs to.
func librarySlog(log *slog.Logger) *slog.Logger { return slog.New(debugHandler{log.Handler()}) }

// libraryLog is the same for the DHT server, which still wants the older kind.
func libraryLog(log *slog.Logger) alog.Logger {
	legacy := alog.NewLogger("dht")
	legacy.SetHandlers(alog.SlogHandlerAsHandler{SlogHandler: debugHandler{log.Handler()}})
	return legacy
}
