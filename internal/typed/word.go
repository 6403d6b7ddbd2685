package typed

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ErrBadWord means that a user-entered value is malformed or ambiguous. The wrapping error suggests what to write.
var ErrBadWord = errors.New("cannot be read")

// syntaxError returns an ErrBadWord for the input s. kind names the type of value, and why suggests a correction.
func syntaxError(kind, s, why string) error {
	return fmt.Errorf("%s %.200q %w: %s", kind, s, ErrBadWord, why)
}

// Word cleans up a typed or pasted value. It strips surrounding white space and quotes, removes invisible characters,
// and converts typographic dashes and full-width letters to ASCII. Use it for names, addresses and flag values, never
// for prose.
func Word(s string) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Cf, r), unicode.IsControl(r), r == '\u034f':
			return -1
		case r == '‐', r == '‑', r == '‒', r == '–', r == '−': // word processors turn hyphens into dashes
			return '-'
		case r > '\uff00' && r < '\uff5f': // full-width forms of ASCII
			return r - 0xfee0
		}
		return r
	}, s)
	for {
		s = strings.TrimSpace(s)
		inner, quoted := trimQuotes(s)
		if !quoted {
			return s
		}
		s = inner
	}
}

// quotes lists groups of quote characters. Any two characters of a group form a pair.
var quotes = []string{`"“”„‟«»＂`, "'‘’‚‛‹›`´", "<>"}

// trimQuotes removes one pair of surrounding quotes, and reports whether it did.
func trimQuotes(s string) (string, bool) {
	first, width := utf8.DecodeRuneInString(s)
	last, end := utf8.DecodeLastRuneInString(s)
	if len(s) < width+end {
		return s, false
	}
	for _, pair := range quotes {
		if strings.ContainsRune(pair, first) && strings.ContainsRune(pair, last) && first != utf8.RuneError {
			return s[width : len(s)-end], true
		}
	}
	return s, false
}

// List splits s at commas, semicolons and white space, and cleans each item with [Word]. Items cannot contain these
// separators.
func List(s string) []string {
	var out []string
	for _, one := range strings.FieldsFunc(trimBrackets(Word(s)), func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		if one = Word(one); one != "" {
			out = append(out, one)
		}
	}
	return out
}

// trimBrackets removes the square brackets around a list, even if one is missing. It keeps those of an IPv6 address,
// such as [::1]:4747.
func trimBrackets(s string) string {
	open := strings.Count(s, "[") - strings.Count(s, "]")
	switch end := strings.IndexByte(s, ']'); {
	case open > 0:
		return strings.TrimPrefix(s, "[")
	case open < 0:
		return strings.TrimSuffix(s, "]")
	case strings.HasPrefix(s, "[") && (end == len(s)-1 || strings.Contains(s[1:end], "[")):
		return s[1 : len(s)-1]
	}
	return s
}

// Bool parses the common spellings of a boolean, such as true, yes, on, 1 and enabled, ignoring case.
func Bool(s string) (bool, error) {
	switch strings.ToLower(Word(s)) {
	case "true", "yes", "on", "1", "t", "y", "enable", "enabled":
		return true, nil
	case "false", "no", "off", "0", "f", "n", "disable", "disabled", "none", "never":
		return false, nil
	}
	return false, syntaxError("the value", s, "use true or false")
}

// Pair splits key=value and trims the white space and quotes around both. The inside of the value is unchanged.
func Pair(s string) (key, value string, ok bool) {
	key, value, ok = strings.Cut(s, "=")
	key = Word(key)
	value = strings.TrimFunc(value, isPadding)
	if inner, quoted := trimQuotes(value); quoted && !strings.ContainsAny(value, "<>") {
		value = inner
	}
	return key, value, ok && key != ""
}

// isPadding reports whether r is a space, control or zero-width character, to be trimmed from the ends of a text.
func isPadding(r rune) bool {
	return unicode.IsSpace(r) || unicode.IsControl(r) || r == '\ufeff' || r == '\u200b' || r == '\u2060'
}

// Text trims white space and invisible characters from both ends of free-form text, and changes nothing else.
func Text(s string) string { return strings.TrimFunc(s, isPadding) }
