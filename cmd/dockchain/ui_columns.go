package main

import (
	"unicode"

	"golang.org/x/text/width"
)

// displayWidth returns the number of terminal columns that s occupies. s must not contain control characters.
//
// It adds up runes, as terminals do. Libraries measure grapheme clusters, which a stranger's text can make much wider
// than they count. That text would then wrap onto a line of its own, where it could pass for dockchain's output.
func displayWidth(s string) int {
	n := 0
	for _, r := range s {
		n += runeWidth(r)
	}
	return n
}

func runeWidth(r rune) int {
	switch {
	case r < 0x300:
		return 1
	case unicode.In(r, unicode.Mn, unicode.Me): // combining marks
		return 0
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

// truncateWidth truncates s with an ellipsis to fit the given number of terminal columns.
func truncateWidth(s string, maxWidth int) string {
	if displayWidth(s) <= maxWidth {
		return s
	}
	n := 0
	for i, r := range s {
		if n += runeWidth(r); n > maxWidth-1 {
			return s[:i] + "…"
		}
	}
	return s
}
