package gateway

import (
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	t.Parallel()
	got, err := Parse([]string{"Acme/*, tools", " web/app-*\tweb/site "})
	if want := (Patterns{"acme/*", "tools", "web/app-*", "web/site"}); err != nil || !slices.Equal(got, want) {
		t.Fatalf("Parse = %q, %v, want %q", got, err, want)
	}
	if roots := got.Roots(); !slices.Equal(roots, []string{"acme", "web"}) {
		t.Errorf("Roots = %q, want acme and web", roots)
	}
	for repo, want := range map[string]bool{
		"acme/app": true, "acme/app/cache": true, "tools": true, "web/app-1": true, "web/site": true,
		"acme": false, "acme2/app": false, "tools/x": false, "web/app": false, "web/site2": false, "me/acme/app": false,
	} {
		if got.Match(repo) != want {
			t.Errorf("Match(%q) = %v", repo, !want)
		}
	}
	for value, want := range map[string]string{
		"": "empty", " , ": "empty", "*": "no repository", "acme*": "no repository", "acme/": "no repository",
		"acme/*/app": "no repository", "acme/app:1": "no repository", "me/*": "leave out me/",
		"registry.example/acme/*": "host", "localhost:5000/acme/*": "host", "https://registry.example/acme/*": "host",
	} {
		if _, err := Parse([]string{value}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) fails with %v, want %q", value, err, want)
		}
	}
}

// Whatever is accepted can match only names below its roots, or a name without a slash.
func FuzzParse(f *testing.F) {
	f.Add("acme/*,tools", "acme/app")
	f.Add("acme/web-*", "acme/web-1/cache")
	f.Add("*", "me/app")
	f.Fuzz(func(t *testing.T, value, repo string) {
		patterns, err := Parse([]string{value})
		if err != nil {
			return
		}
		if again, err := Parse([]string{patterns.String()}); err != nil || !slices.Equal(again, patterns) {
			t.Errorf("%q is read back as %q, %v", patterns, again, err)
		}
		first, _, hasSlash := strings.Cut(repo, "/")
		if patterns.Match(repo) && hasSlash && (first == "me" || !slices.Contains(patterns.Roots(), first)) {
			t.Errorf("%q matches %q", patterns, repo)
		}
	})
}
