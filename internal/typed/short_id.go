package typed

import (
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// idLength is how many characters an author id has.
const idLength = 59

// shortIDRegexp matches an author ID that is shortened by an ellipsis or to a prefix. All IDs begin with bafkrei.
var shortIDRegexp = lazyregexp.New(`^(bafkrei[a-z2-7]+)(?:(?:…|\.\.\.)([a-z2-7]*))?$`)

// ShortID parses an abbreviated author ID, such as "bafkreid…wu6y", the same with "...", or a bare prefix. It returns
// the parts before and after the ellipsis. The result marked is true if s has an ellipsis; without one, s could also
// be a user-chosen name.
func ShortID(s string) (begins, ends string, marked, ok bool) {
	s = strings.ToLower(Word(s))
	m := shortIDRegexp().FindStringSubmatch(s)
	if m == nil || len(m[1])+len(m[2]) >= idLength {
		return "", "", false, false
	}
	return m[1], m[2], m[1] != s, true
}
