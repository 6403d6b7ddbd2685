package pushredirect

import (
	"net/url"
	"strings"
	"testing"
)

// No path or query changes the registry that a request is sent to.
func FuzzLocation(f *testing.F) {
	f.Add("https://one.example", "/_push/v2/app/blobs/uploads/?mount=x")
	f.Add("https://one.example", "/_push.two.example/v2/")
	f.Add("http://[::1]:5001", "//two.example/")
	f.Add("https://me@one.example/path", "/")
	f.Fuzz(func(t *testing.T, registry, uri string) {
		request, err := url.ParseRequestURI(uri)
		if err != nil {
			return
		}
		to, err := Location(registry, request)
		if err != nil {
			return
		}
		_, host, _ := strings.Cut(registry, "://")
		if got, err := url.Parse(to.String()); err != nil || got.Host != host || got.User != nil {
			t.Errorf("Location(%q, %q) = %s, %v", registry, uri, to, err)
		}
	})
}
