// Package lazyregexp has regular expressions that are compiled when they are first needed. The
// program has dozens, and most commands need none of them: compiled at the start of every
// command, they took more time than the command itself.
//
//	var tagRegexp = lazyregexp.New(`^[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}$`)
//
//	if !tagRegexp().MatchString(tag) {
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that compiles expr at its first call, and panics if it does not
// parse. A test compiles every expression that is written in a call of Lazy.
func New(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
