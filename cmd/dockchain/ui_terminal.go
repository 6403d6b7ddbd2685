package main

import (
	"io"
	"os"

	"github.com/vbauerster/mpb/v8/cwriter"
)

// Widths of text, in columns.
const (
	minWidth     = 60  // text is never wrapped narrower than this
	defaultWidth = 80  // used if the output is not a terminal
	helpWidth    = 100 // longer lines are hard to read, however wide the terminal
)

// isTerminal reports whether f is a terminal with a known size, which progress bars need.
func isTerminal(f *os.File) bool { return terminalWidth(f) > 0 }

// terminalWidth returns the width of w in columns, or 0 if w is not a terminal.
func terminalWidth(w io.Writer) int {
	f, ok := w.(*os.File)
	if !ok || f == nil || !cwriter.IsTerminal(int(f.Fd())) {
		return 0
	}
	width, height, err := cwriter.New(f).GetTermSize()
	if err != nil || height <= 0 {
		return 0
	}
	return width
}

// tableWidth returns the number of columns available for a table written to w.
func tableWidth(w io.Writer) int {
	width := terminalWidth(w)
	if width == 0 {
		return defaultWidth
	}
	return max(width, minWidth)
}

// textWidth returns the column at which to wrap prose written to w.
func textWidth(w io.Writer) int {
	width := terminalWidth(w)
	if width == 0 {
		return defaultWidth
	}
	return min(max(width, minWidth), helpWidth)
}
