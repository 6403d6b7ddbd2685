package main

import (
	"io"
	"os"

	"github.com/vbauerster/mpb/v8/cwriter"
)

// Widths of text, in columns.
const (
	minWidth     = 60  // below that nothing more is broken
	defaultWidth = 80  // where there is no terminal
	helpWidth    = 100 // longer lines are hard to read, however wide the terminal
)

// isTerminal asks for one that bars can be drawn on: some have no size.
func isTerminal(f *os.File) bool { return terminalWidth(f) > 0 }

// terminalWidth is that of a terminal, and 0 of everything else.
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

// tableWidth is that of a table for w.
func tableWidth(w io.Writer) int {
	width := terminalWidth(w)
	if width == 0 {
		return defaultWidth
	}
	return max(width, minWidth)
}

// textWidth is where lines of a text for w end.
func textWidth(w io.Writer) int {
	width := terminalWidth(w)
	if width == 0 {
		return defaultWidth
	}
	return min(max(width, minWidth), helpWidth)
}
