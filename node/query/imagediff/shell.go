package imagediff

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// maxWord limits the length of an untrusted word in a script, in bytes.
const maxWord = 4096

var plainRegexp = lazyregexp.New(`^[\w@%+=:,./-]+$`)

func isPrintable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

// isOperand reports whether text is short and printable, and cannot be mistaken for a flag.
func isOperand(text string) bool {
	return len(text) <= maxWord && isPrintable(text) && !strings.HasPrefix(text, "-")
}

// canQuote reports whether word is short and survives shellQuote. Arguments cannot hold NUL, and sh strips final line
// breaks from the output of printf.
func canQuote(word string) bool {
	return len(word) <= maxWord && !strings.Contains(word, "\x00") && !strings.HasSuffix(word, "\n")
}

// shellQuote returns an expression that sh expands to word. It is one line of printable characters, so that nothing
// is hidden from the script's reader.
func shellQuote(word string) string {
	switch {
	case plainRegexp().MatchString(word):
		return word
	case isPrintable(word):
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	var format strings.Builder
	for _, c := range []byte(word) {
		if c < ' ' || c > '~' || strings.ContainsRune(`%\'`, rune(c)) {
			fmt.Fprintf(&format, `\%03o`, c)
		} else {
			format.WriteByte(c)
		}
	}
	return `"$(printf '` + format.String() + `')"`
}

// shellJoin quotes each word, and joins them with spaces.
func shellJoin(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shellQuote(word)
	}
	return strings.Join(quoted, " ")
}
