package typed

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ErrBadWord: something that was typed and that nobody can read, or that can be read in
// two ways. Its message says what to write.
var ErrBadWord = errors.New("cannot be read")

// syntaxError tells what to write instead of s.
func syntaxError(kind, s, why string) error {
	return fmt.Errorf("%s %.200q %w: %s", kind, s, ErrBadWord, why)
}

// Word is a word as it is meant: without the white space and the quotes around it that come
// along from chats, documents and shells, without characters that have no width, and with
// a plain hyphen and plain letters where an editor or an input method made others. It is
// for names, addresses and values of flags, never for text that people read.
func Word(s string) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Cf, r), unicode.IsControl(r), r == '\u034f':
			return -1
		case r == '‐', r == '‑', r == '‒', r == '–', r == '−': // an en dash is a hyphen that Word replaced
			return '-'
		case r > '\uff00' && r < '\uff5f': // full width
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

// quotes are those that go together, whichever of them opens and closes.
var quotes = []string{`"“”„‟«»＂`, "'‘’‚‛‹›`´", "<>"}

// trimQuotes takes off one pair of quotes.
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

// List is a list of words with commas, semicolons or white space between them, as it was
// typed into one value. It is for words that have none of these.
func List(s string) []string {
	var out []string
	for _, one := range strings.FieldsFunc(trimBrackets(Word(s)), func(r rune) bool { return r == ',' || r == ';' || r == ' ' }) {
		if one = Word(one); one != "" {
			out = append(out, one)
		}
	}
	return out
}

// trimBrackets takes off the brackets around a list, and none of an address in it, as
// [::1]:4747. One of the pair may have been forgotten.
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

// Bool reads yes and no, in the words that programs have for them.
func Bool(s string) (bool, error) {
	switch strings.ToLower(Word(s)) {
	case "true", "yes", "on", "1", "t", "y", "enable", "enabled":
		return true, nil
	case "false", "no", "off", "0", "f", "n", "disable", "disabled", "none", "never":
		return false, nil
	}
	return false, syntaxError("the value", s, "use true or false")
}

// Pair takes key=value apart. Of the white space around both none is meant; what is inside
// the value stays as it is.
func Pair(s string) (key, value string, ok bool) {
	key, value, ok = strings.Cut(s, "=")
	key = Word(key)
	value = strings.TrimFunc(value, isPadding)
	if inner, quoted := trimQuotes(value); quoted && !strings.ContainsAny(value, "<>") {
		value = inner
	}
	return key, value, ok && key != ""
}

// isPadding tells what around a text is none of it.
func isPadding(r rune) bool {
	return unicode.IsSpace(r) || unicode.IsControl(r) || r == '\ufeff' || r == '\u200b' || r == '\u2060'
}

// Text is a text that people read, without the white space around it. Nothing in it is
// changed.
func Text(s string) string { return strings.TrimFunc(s, isPadding) }
