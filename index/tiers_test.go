package index

import (
	"strings"
	"testing"
)

func TestGuesses(t *testing.T) {
	t.Parallel()
	x := openAt(t, "")
	apply(t, x,
		entry("a", 1, "postgres", "17.6"), entry("a", 2, "postgres", "17.6-alpine"), entry("a", 3, "postgres", "13.22"),
		entry("a", 4, "pooler", "1", titled("", "For PostgreSQL")),
		entry("a", 5, "charts", "main", titled("", "Dashboards in Node.js, with OAuth2 and REST")),
		entry("a", 6, "nginx", "latest"), entry("a", 7, "nginx", "170.1"), entry("a", 8, "rust", "1"),
		entry("a", 9, "branches", "y"), entry("a", 10, "branches", "x"),
		entry("b", 1, "postgres", "17"), entry("b", 2, "postgres", "17.9"), entry("b", 3, "ngnix", "1"),
	)
	trust(t, x, "a")
	for text, want := range map[string]string{
		"postgres":           "postgres:17.6+2 postgres:17.9+1 pooler:1+0",
		"postgres:17":        "postgres:17.6+1 postgres:17+0",
		"postgres:17-alpine": "postgres:17.6-alpine+0",
		"postgres tag:17":    "postgres:17+0",
		"postgresql":         "postgres:17.6+2 postgres:17.9+1 pooler:1+0",
		"repo:postgresql":    "",
		"nginx:17":           "",
		"the dashboard":      "charts:main+0",
		"nodejs":             "charts:main+0",
		"o-auth2":            "charts:main+0",
		"rest":               "charts:main+0 rust:1+0",
		"branches":           "branches:x+1",
		"ngnix":              "nginx:latest+1 ngnix:1+0",
	} {
		hits, total := find(t, x, Query{Text: text, Group: true})
		if got := strings.Join(rows(hits), " "); got != want || total != len(hits) {
			t.Errorf("%q gives %q of %d, want %q", text, got, total, want)
		}
		if len(hits) > 1 && hits[1].Score > hits[0].Score {
			t.Errorf("%q: the scores ascend", text)
		}
	}
	for _, q := range []Query{{Text: "postgres:13"}, {Text: "postgres", Tag: "13", Group: true}} {
		if hits, _ := find(t, x, q); len(hits) > 0 {
			t.Errorf("%+v is not exact: %v", q, rows(hits))
		}
	}
}

func TestLookalikeReleases(t *testing.T) {
	t.Parallel()
	x := openAt(t, "")
	apply(t, x, entry("a", 1, "nginx", "1"), entry("a", 2, "mongo", "1"), entry("a", 3, "mango", "1"), entry("a", 4, "go", "1"))
	trust(t, x, "a")
	for repo, want := range map[string]string{
		"ngnix": "nginx", "org/ngix": "nginx", "n-g1nx": "nginx", "nginxx": "nginx", "mongodb": "mongo", "rnong0": "mongo",
		"nginx": "", "mongo": "", "nginx-proxy": "", "gogs": "", "jo": "",
	} {
		apply(t, x, entry("b", 1, repo, "1"))
		if hits, _ := find(t, x, Query{Author: string(author("b")), Repo: repo}); hits[0].LooksLike.Name != want {
			t.Errorf("%s looks like %q, want %q", repo, hits[0].LooksLike.Name, want)
		}
	}
	trust(t, x, "nobody")
	if hits, _ := find(t, x, Query{Text: "ngnix"}); hits[0].Repo != "ngnix" || hits[0].LooksLike != (Repo{}) {
		t.Errorf("without trust: %+v", hits[0])
	}
}

func FuzzSpelling(f *testing.F) {
	f.Add("Node.js 1.7 漢字\xff", "nodejs")
	f.Fuzz(func(t *testing.T, a, b string) {
		s, u := spellingOf(Repo{Name: a}), spellingOf(Repo{Name: b})
		if s.resembles(&u) != u.resembles(&s) {
			t.Error("resembles is not symmetric")
		}
		for _, token := range queryTokens(a) {
			if !strings.Contains(wordForms(a), stem(token[0])) {
				t.Errorf("%q is not indexed", token[0])
			}
		}
	})
}
