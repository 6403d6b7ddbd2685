package guests

import (
	"regexp"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/markdown"
)

func TestSettings(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"Images.Example.org": host, " https://images.example.org/ ": host, "images.example.org.": host, host + ":443": host,
		host + ":8443": host + ":8443", "bücher.example": "xn--bcher-kva.example",
	} {
		if s, err := (Config{Name: typed}).parse(); s.Name != want || err != nil {
			t.Errorf("%q is %q, %v", typed, s.Name, err)
		}
	}
	for words, cfg := range map[string]Config{
		"need the name":           {Show: []string{"bob/*"}},
		"not a name that docker":  {Name: "images"},
		"such as images.example":  {Name: host + "/app"},
		"no authority gives":      {Name: "192.0.2.1"},
		"add --guests-contact":    {Name: host, Show: []string{"bob/*"}},
		"neither an e-mail":       {Name: host, Contact: "javascript:alert(1)"},
		`"*": use a repository`:   {Name: host, Contact: "a@b.example", Show: []string{"*"}},
		"without a tag":           {Name: host, Contact: "a@b.example", Show: []string{"bob/app:1"}},
		"give both":               {Name: host, Cert: "cert.pem"},
		"use one of the two":      {Name: host, Cert: "c", Key: "k", ACME: "https://ca.example/dir"},
		"https URL":               {Name: host, ACME: "ca.example"},
		"a plain --guests-listen": {Name: host, Proxies: []string{"10.0.0.1"}},
	} {
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%+v: %v, want %q", cfg, err, words)
		}
	}
	for text, want := range map[string]pattern{
		"Bob/*": {"bob", "", true}, "bob/app": {"bob", "app", false}, "bob/team/*": {"bob", "team/", true},
		"docker.io/postgres": {"docker.io", "library/postgres", false}, "quay.io:8443/org/*": {"quay.io:8443", "org/", true},
	} {
		if got, err := parsePattern(text); got != want || err != nil {
			t.Errorf("%q is %+v, %v", text, got, err)
		}
	}
}

// Parsing settings is idempotent, and no setting can inject a script or expose all images.
func FuzzSettings(f *testing.F) {
	for _, text := range []string{host, "https://bücher.example:8443/", "bob/*", "docker.io/postgres", "Alice <a@b.example>", "https://b.example/report"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if host, port, err := parseHost(text); err == nil {
			if h, p, err := parseHost(host + ":" + port); h != host || p != port || err != nil {
				t.Errorf("%q is %s:%s, and then %s:%s, %v", text, host, port, h, p, err)
			}
		}
		if p, err := parsePattern(text); err == nil && (p.first == "" || strings.Contains(p.first+p.rest, "*")) {
			t.Errorf("%q is %+v", text, p)
		}
		if u, err := parseContact(text); err == nil && !strings.HasPrefix(u, "http") && !strings.HasPrefix(u, "mailto:") {
			t.Errorf("%q leads to %q", text, u)
		}
	})
}

// A rendered README has only allowed elements, and links by other authors are marked nofollow.
func FuzzReadme(f *testing.F) {
	for _, text := range []string{
		"<script>alert(1)</script>", `<img src=x onerror="alert(1)">`, `[a](https://x.example/"onclick="x) [b](javascript:x)`, "# A\n\n3. b\n\n|c|\n|-|\n|`<d>`|\n\n```\n</pre>\n```",
	} {
		f.Add(text)
	}
	ours := regexp.MustCompile(`</?(h[2-6]|p|ul|ol|li|blockquote|pre|hr|br|table|tr|th|td|strong|em|code)>|</a>|<ol start="\d+">|<a href="(?i:https?|mailto|magnet):[^"<>]*" title="[^"<>]*" rel="nofollow ugc noopener">`)
	f.Fuzz(func(t *testing.T, text string) {
		if rest := ours.ReplaceAllString(string(toHTML(markdown.Parse(text), false)), ""); strings.ContainsAny(rest, `<>"`) {
			t.Errorf("%q leaves %q", text, rest)
		}
	})
}
