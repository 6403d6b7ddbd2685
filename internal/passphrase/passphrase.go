// Package passphrase normalizes passphrases, so that they match whether they are typed, read from a file or taken from
// an environment variable. It uses the OpaqueString form of RFC 8265, section 4.2, and trims surrounding white space.
//
//	"correct horse battery\n"  ->  "correct horse battery"
//	"u\u0308ber"               ->  "über", with a precomposed ü
package passphrase

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Normalize returns the canonical form of the passphrase s.
func Normalize(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Zs, r) {
			return ' '
		}
		return r
	}, strings.TrimPrefix(s, "\ufeff"))
	return strings.TrimSpace(norm.NFC.String(s))
}

// Variants returns the forms of the passphrase s to try for decryption, starting with the result of [Normalize].
// Earlier versions encrypted with the raw input, which could include a trailing newline.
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
