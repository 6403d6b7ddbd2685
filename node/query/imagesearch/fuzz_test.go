package imagesearch

import (
	"strings"
	"testing"
)

// No query makes the parser panic.
func FuzzParseQuery(f *testing.F) {
	f.Add("debian tag:12")
	f.Add("magnet:?xt=urn:btih:" + strings.Repeat("a", 40))
	f.Add("magnet:?xt=")
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = parseQuery(text)
	})
}
