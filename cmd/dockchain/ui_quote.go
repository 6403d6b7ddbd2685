package main

import (
	"cmp"
	"strconv"
	"strings"
)

// quoteBar begins each line of free text that somebody else wrote. Our own words never follow it on a line.
const quoteBar = "| "

// quote marks others' text that ends a line. Pipes get it unmarked, because scripts read it.
func (u *ui) quote(text string) string {
	if text == "" || !u.isTableOnTerminal() {
		return text
	}
	return quoteBar + text
}

// quoteInline is like quote, for a table's cell that also has our words.
func (u *ui) quoteInline(text string) string {
	if text == "" || !u.isTableOnTerminal() {
		return text
	}
	return strconv.Quote(text)
}

// quoteDocument returns the lines of others' text, each behind indent and the bar.
func quoteDocument(indent, text string) (lines []string) {
	for line := range strings.SplitSeq(text, "\n") {
		lines = append(lines, indent+quoteBar+strings.ReplaceAll(line, "\t", "    "))
	}
	return lines
}

func isQuoted(line string) bool { return strings.HasPrefix(strings.TrimLeft(line, " "), quoteBar) }

// wrapQuoted wraps the text after line's first bar, and repeats the bar. It also splits long words, because the
// terminal would continue them at the left edge, without a bar.
func wrapQuoted(line string, width int) (lines []string) {
	prefix, text, _ := strings.Cut(line, quoteBar)
	indent := displayWidth(prefix)
	for {
		end := lineEnd(text, width-indent-len(quoteBar))
		lines = append(lines, strings.TrimRight(prefix+quoteBar+text[:end], " "))
		if prefix, text = strings.Repeat(" ", indent), strings.TrimLeft(text[end:], " "); text == "" {
			return lines
		}
	}
}

// lineEnd returns how many bytes of text go on a line of the given width: whole words, or else at least one rune.
func lineEnd(text string, width int) int {
	used, lastSpace := 0, 0
	for i, r := range text {
		if r == ' ' {
			lastSpace = i
		}
		if used += runeWidth(r); used > width && i > 0 {
			return cmp.Or(lastSpace, i)
		}
	}
	return len(text)
}
