package main

import (
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

// ttyLine is a line of terminal-only output, with a coloured prefix.
type ttyLine struct {
	tone  tone
	first string // the prefix, coloured with tone
	rest  string
}

// isTTY reports whether output is in table format and goes to a terminal, rather than to a script.
func (u *ui) isTTY() bool {
	return u.format == formatTable && u.isTableOnTerminal()
}

// isTableOnTerminal is like isTTY, but is also true for -o wide.
func (u *ui) isTableOnTerminal() bool {
	return u.isTable() && (u.forceTTY || terminalWidth(u.out) > 0)
}

// writeTTYLines renders lines without wrapping, because some are commands to copy.
func (u *ui) writeTTYLines(lines []ttyLine) string { return u.writeTTYWrapped(lines, math.MaxInt) }

// writeTTYWrapped renders lines, wrapped at width columns.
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

// writeFitted renders the rows and trailing lines of v to fit width, in colour if paints is true.
func (u *ui) writeFitted(v view, width int, paints bool) string {
	var out strings.Builder
	if len(v.rows) > 0 && v.header != nil {
		out.WriteString(u.newTable(v, width).render(paints))
	}
	var paragraphs [][]string
	if v.header == nil {
		paragraphs = u.writeKeyValues(v, width)
	}
	for _, line := range v.lines {
		if v.shortIDs || v.header != nil {
			line = briefDigest(shortIDs(line))
		}
		switch line = sanitize(line); {
		case isQuoted(line):
			paragraphs = append(paragraphs, wrapQuoted(line, width))
		case v.noWrap || (v.header == nil && v.rows == nil && !v.shortIDs):
			paragraphs = append(paragraphs, []string{line})
		default:
			paragraphs = append(paragraphs, fitLine(line, width))
		}
	}
	for _, lines := range paragraphs {
		if paints { // a continuation line may begin with a stranger's "accepted"
			lines[0] = colourizeStates(lines[0])
		}
		out.WriteString(strings.Join(lines, "\n") + "\n")
	}
	return out.String()
}

// writeKeyValues returns the aligned lines of each row, without a header. A long last cell wraps with a hanging indent.
func (u *ui) writeKeyValues(v view, width int) (rows [][]string) {
	widths := map[int]int{}
	for _, row := range v.rows {
		for i, cell := range row[:len(row)-1] {
			widths[i] = max(widths[i], min(displayWidth(sanitize(cell)), width/3)) // a wider cell pushes the rest of its row right
		}
	}
	for _, row := range v.rows {
		var lines []string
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
			rows = append(rows, append(lines, strings.TrimRight(begin+words, " ")))
			continue
		}
		if displayWidth(begin) > width/2 {
			lines = append(lines, strings.TrimRight(begin, " "))
			begin = strings.Repeat(" ", widths[0]+columnGap)
		}
		if isQuoted(words) {
			lines = append(lines, wrapQuoted(begin+words, width)...)
		} else {
			lines = append(lines, hangingIndent{strings.TrimRight(begin, " "), words, displayWidth(begin)}.lines(width)...)
		}
		rows = append(rows, lines)
	}
	return rows
}

// columnsRegexp matches a line's indentation and up to three leading columns, each followed by two or more spaces.
var columnsRegexp = regexp.MustCompile(`^ *(?:\S+ {2,}){0,3}`)

// fitLine wraps line to width. If line consists of aligned columns, the continuation lines start below the last one.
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

// ago formats t relative to now, or returns "-" for the zero time.
func (u *ui) ago(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return units.Ago(t, u.now())
}
