package world

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"
)

// Logf adds an event to the schedule that a failed scenario prints, and to the nodes' log.
func (w *World) Logf(format string, args ...any) {
	if w.t.Context().Err() == nil {
		fmt.Fprintf(io.MultiWriter(w.t.Output(), w.log), "%8s %s\n", w.timestamp(), fmt.Sprintf(format, args...))
	}
}

// Logged returns the lines of the member's log that contain text.
func (m *Member) Logged(text string) (lines []string) {
	for _, line := range m.w.logLines(text) {
		if strings.HasPrefix(line, m.name+"=") {
			lines = append(lines, line)
		}
	}
	return lines
}

// LoggedBetween is Logged for a period.
func (m *Member) LoggedBetween(from, to time.Time, text string) []string {
	return slices.DeleteFunc(m.Logged(text), func(line string) bool {
		seconds, _, _ := strings.Cut(strings.TrimPrefix(line, m.name+"="), " ")
		elapsed, err := time.ParseDuration(seconds + "s")
		at := m.w.began.Add(elapsed)
		return err != nil || from.Sub(at) > time.Millisecond || at.Sub(to) > time.Millisecond // the log rounds
	})
}

// logger returns a logger whose lines start with NAME=SECONDS.
func (w *World) logger(name string) *slog.Logger {
	return slog.New(slog.NewTextHandler(w.log, &slog.HandlerOptions{
		Level: slog.LevelDebug,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.String(name, w.timestamp())
			}
			return a
		},
	}))
}

// logLines returns the lines of the nodes' log that contain any of the texts.
func (w *World) logLines(texts ...string) (lines []string) {
	all, err := os.ReadFile(w.log.Name())
	w.must(err)
	for line := range strings.Lines(string(all)) {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(line, text) }) {
			lines = append(lines, line)
		}
	}
	return lines
}

// Elapsed returns the time from the world's start until at. The log shows it in seconds.
func (w *World) Elapsed(at time.Time) time.Duration { return at.Sub(w.began) }

func (w *World) timestamp() string { return fmt.Sprintf("%.3f", time.Since(w.began).Seconds()) }
