package swarm

import (
	"io"
	"log/slog"
	"testing"

	alog "github.com/anacrolix/log"
)

func TestClosedLogDoesNotPanic(t *testing.T) {
	t.Parallel()
	_, w := io.Pipe()
	_ = w.Close()
	log := slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug}))
	libraryLog(log).Levelf(alog.Error, "lost")
}
