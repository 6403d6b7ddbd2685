// Package passphrase writes what people keep secret in one way, so that it is the same whether they
// type it, keep it in a file or in a variable: the OpaqueString of RFC 8265, section 4.2, without
// white space around it.
//
//	"correct horse battery\n"  ->  "correct horse battery"
//	"u\u0308ber"               ->  "über", in one character less
package passphrase

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Normalize gives the one spelling.
func Normalize(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Zs, r) {
			return ' '
		}
		return r
	}, strings.TrimPrefix(s, "\ufeff"))
	return strings.TrimSpace(norm.NFC.String(s))
}

// Variants are those that may have sealed something, the one of [Prepare] first: earlier
// releases took the text as it came, from a variable with the end of its line.
func Variants(s string) []string {
	one := Normalize(s)
	all := []string{one}
	for _, other := range []string{s, one + "\n", norm.NFD.String(one), one + "\r\n"} {
		if other != "" && !slices.Contains(all, other) {
			all = append(all, other)
		}
	}
	return all
}
