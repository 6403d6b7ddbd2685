package main

import (
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

// ttyLine is a line for somebody who sits at a terminal, in the place of the lines that scripts read.
type ttyLine struct {
	tone  tone
	first string // in that tone
	rest  string
}

// isTTY tells whether answers are read by a person: scripts read what goes to a pipe or a file.
func (u *ui) isTTY() bool {
	return u.format == formatTable && (u.forceTTY || terminalWidth(u.out) > 0)
}

// reword gives a sentence in plain words to a person, and as it was released to scripts.
func (u *ui) reword(words, released string) string {
	if u.isTTY() {
		return words
	}
	return released
}

// writeTTYLines writes those lines. They are not broken, for some are commands to copy.
func (u *ui) writeTTYLines(lines []ttyLine) string { return u.writeTTYWrapped(lines, math.MaxInt) }

// writeTTYWrapped breaks the lines that are wider.
func (u *ui) writeTTYWrapped(lines []ttyLine, width int) string {
	var b strings.Builder
	for _, l := range lines {
		first := sanitize(l.first)
		text := strings.Join(fitLine(first+sanitize(l.rest), width), "\n")
		if rest, whole := strings.CutPrefix(text, first); whole && u.useColour(u.out) {
			text = colourize(l.tone, first) + rest
		}
		b.WriteString(text + "\n")
	}
	return b.String()
}

// writeFitted writes a view for a terminal of that width: its table, facts, and the lines after them.
func (u *ui) writeFitted(v view, width int, paints bool) string {
	var out strings.Builder
	if len(v.rows) > 0 && v.header != nil {
		out.WriteString(u.newTable(v, width).render(paints))
	}
	var lines []string
	if v.header == nil {
		lines = u.writeKeyValues(v, width)
	}
	for _, line := range v.lines {
		if v.shortIDs || v.header != nil {
			line = briefDigest(shortIDs(line))
		}
		if line = sanitize(line); v.noWrap || v.header == nil && v.rows == nil && !v.shortIDs {
			lines = append(lines, line)
			continue
		}
		lines = append(lines, fitLine(line, width)...)
	}
	text := ""
	if len(lines) > 0 {
		text = strings.Join(lines, "\n") + "\n"
	}
	if paints {
		text = colourizeStates(text)
	}
	return out.String() + text
}

// writeKeyValues writes rows without a header. The last cell of each goes on below itself where it is too wide.
func (u *ui) writeKeyValues(v view, width int) (lines []string) {
	widths := map[int]int{}
	for _, row := range v.rows {
		for i, cell := range row[:len(row)-1] {
			widths[i] = max(widths[i], min(displayWidth(sanitize(cell)), width/3)) // a longer one moves what follows
		}
	}
	for _, row := range v.rows {
		begin := ""
		for i, cell := range row[:len(row)-1] {
			cell = sanitize(cell)
			if i > 0 && displayWidth(begin+cell) > width {
				lines = append(lines, strings.TrimRight(begin, " "))
				begin = strings.Repeat(" ", widths[0]+columnGap)
			}
			begin += cell + strings.Repeat(" ", max(widths[i]-displayWidth(cell), 0)+columnGap)
		}
		last := row[len(row)-1]
		if v.shortIDs {
			last = u.abbreviate(last)
		}
		last = sanitize(last)
		words := strings.TrimLeft(last, " ")
		begin += last[:len(last)-len(words)]
		if displayWidth(begin+words) <= width {
			lines = append(lines, strings.TrimRight(begin+words, " "))
			continue
		}
		if displayWidth(begin) > width/2 {
			lines = append(lines, strings.TrimRight(begin, " "))
			begin = strings.Repeat(" ", widths[0]+columnGap)
		}
		lines = append(lines, hangingIndent{strings.TrimRight(begin, " "), words, displayWidth(begin)}.lines(width)...)
	}
	return lines
}

// columnsRegexp is the beginning of a line that has several columns.
var columnsRegexp = regexp.MustCompile(`^ *(?:\S+ {2,}){0,3}`)

// fitLine breaks a long line, and indents the rest to its last column.
func fitLine(line string, width int) []string {
	if displayWidth(line) <= width {
		return []string{line}
	}
	begin := columnsRegexp.FindString(line)
	if displayWidth(begin) > width/2 {
		begin = ""
	}
	out := wrap(line[len(begin):], width-displayWidth(begin))
	for i := range out {
		out[i] = begin + out[i]
		begin = strings.Repeat(" ", displayWidth(begin))
	}
	return out
}

// ago is how long ago something was.
func (u *ui) ago(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return units.Ago(t, u.now())
}
