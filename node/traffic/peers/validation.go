package peers

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// ValidAmounts reports whether all numbers are non-negative and small enough to sum without overflow.
func ValidAmounts(all ...int64) bool {
	for _, n := range all {
		if n < 0 || n > 1<<50 {
			return false
		}
	}
	return true
}

// CleanText removes unprintable characters from untrusted text, and truncates it to the given number of bytes.
func CleanText(s string, limit int) string {
	s = strings.Map(func(r rune) rune {
		if r == utf8.RuneError || !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, s)
	for len(s) > limit {
		_, n := utf8.DecodeLastRuneInString(s)
		s = s[:len(s)-n]
	}
	return s
}
