// Package lazyregexp compiles regular expressions on first use. The program has dozens, and most commands need none.
// Compiling them all at startup would take longer than many commands do.
//
//	var tagRegexp = lazyregexp.New(`^[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}$`)
//
//	if !tagRegexp().MatchString(tag) {
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that compiles expr on its first call, and panics if expr is invalid. A test compiles every
// expression that the source passes to New.
func New(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
