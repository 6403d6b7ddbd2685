package typed

import (
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// idLength is how many characters an author id has.
const idLength = 59

// shortIDRegexp is an id without its middle, or its beginning alone. All begin with bafkrei.
var shortIDRegexp = lazyregexp.New(`^(bafkrei[a-z2-7]+)(?:(?:…|\.\.\.)([a-z2-7]*))?$`)

// ShortID reads an author id that was cut short for people: without its middle, as
// "bafkreid…wu6y", also with three dots, or its beginning alone. marked tells that something
// was left out for certain: a beginning alone may be a name that somebody chose.
func ShortID(s string) (begins, ends string, marked, ok bool) {
	s = strings.ToLower(Word(s))
	m := shortIDRegexp().FindStringSubmatch(s)
	if m == nil || len(m[1])+len(m[2]) >= idLength {
		return "", "", false, false
	}
	return m[1], m[2], m[1] != s, true
}
