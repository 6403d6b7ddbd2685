package main

import (
	"fmt"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

// spinnerDelay is how long a command runs before a spinner or progress bar appears.
const spinnerDelay = 700 * time.Millisecond

// spinner is a terminal status line for a command that has not printed anything yet.
type spinner struct {
	end  chan struct{}
	done sync.WaitGroup
}

// startSpinner shows text and the elapsed time on a terminal, from spinnerDelay until the next output.
func (u *ui) startSpinner(text string) {
	u.stopSpinner()
	if !u.terminal || u.format == formatJSON || u.format == formatJSONL {
		return
	}
	b := &spinner{end: make(chan struct{})}
	u.spinnerMu.Lock()
	u.spinner = b
	u.spinnerMu.Unlock()
	began := time.Now()
	b.done.Go(func() {
		wait := spinnerDelay
		for shown := false; ; shown = true {
			select {
			case <-b.end:
				if shown {
					fmt.Fprint(u.err, "\r\x1b[K")
				}
				return
			case <-time.After(wait):
				wait = time.Second
				fmt.Fprintf(u.err, "\r%s, %s\x1b[K", sanitize(shorten(text, minWidth-10)), formatElapsed(time.Since(began)))
			}
		}
	})
}

// stopSpinner stops the spinner, if any, and erases its line.
func (u *ui) stopSpinner() {
	u.spinnerMu.Lock()
	defer u.spinnerMu.Unlock()
	if u.spinner != nil {
		close(u.spinner.end)
		u.spinner.done.Wait()
		u.spinner = nil
	}
}

// logWriter writes log output to stderr, erasing the spinner line first.
type logWriter struct{ u *ui }

func (l logWriter) Write(p []byte) (int, error) {
	l.u.stopSpinner()
	return l.u.err.Write(p)
}

// formatElapsed formats d truncated to whole seconds.
func formatElapsed(d time.Duration) string { return units.Duration(d.Truncate(time.Second)) }
