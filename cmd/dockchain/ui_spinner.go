package main

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
)

// spinnerDelay is how long a command may be silent at a terminal.
const spinnerDelay = 700 * time.Millisecond

// spinner shows at a terminal that a command goes on which has nothing to say yet.
type spinner struct {
	end  chan struct{}
	done sync.WaitGroup
}

// spinnerCommands are commands that only ask something and print the answer. Others have progress of their
// own, ask questions at the terminal, or go on until they are interrupted.
const spinnerCommands = "accept alias attest author doctor events gc images ledger limits peers repo revoke search show standing stats" +
	" status top transfer trust unpin unshare vouch witness"

// spinnerForCommand has commands that only ask something say so when that takes long.
func (u *ui) spinnerForCommand(cmd *cobra.Command) {
	for cmd.HasParent() && cmd.Parent().HasParent() {
		cmd = cmd.Parent()
	}
	for _, name := range strings.Fields(spinnerCommands) {
		if cmd.Name() == name {
			u.startSpinner("working")
		}
	}
}

// startSpinner shows a text, and for how long already, until something else is printed. Nothing is
// shown of what takes but a moment.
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

// stopSpinner takes that off the screen.
func (u *ui) stopSpinner() {
	u.spinnerMu.Lock()
	defer u.spinnerMu.Unlock()
	if u.spinner != nil {
		close(u.spinner.end)
		u.spinner.done.Wait()
		u.spinner = nil
	}
}

// logWriter is where a command writes its log, which must not stand behind that line.
type logWriter struct{ u *ui }

func (l logWriter) Write(p []byte) (int, error) {
	l.u.stopSpinner()
	return l.u.err.Write(p)
}

// formatElapsed is a time as one counts along, in whole seconds.
func formatElapsed(d time.Duration) string { return units.Duration(d.Truncate(time.Second)) }
