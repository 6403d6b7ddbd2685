package access

import (
	"slices"
	"testing"
)

func TestPatterns(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, in, out string }{
		{"r.example/team/app", "r.example/team/app", "r.example/team/app2"},
		{"r.example/team/*", "r.example/team/a/b", "r.example/team2/a"},
		{" https://R.example:443/* ", "r.example/a", "r.example.evil/a"},
		{"r.example:5000/*", "r.example:5000/a", "r.example/a"},
		{"index.docker.io/*", "docker.io/team/a", "quay.io/a"},
		{"a.example/a, b.example/b", "b.example/b", "a.example/b"},
		{"*", "r.example/a", ""},
	} {
		if ps, err := ParsePatterns([]string{c.text}); err != nil || !ps.Match(c.in) || ps.Match(c.out) {
			t.Errorf("%+v: got %q, %v", c, ps, err)
		}
	}
	for _, text := range []string{"team/app", "r.example", "r.example/app:1", "r.example/a*", "*/app", "/*"} {
		if ps, err := ParsePatterns([]string{text}); err == nil {
			t.Errorf("%q is read as %q", text, ps)
		}
	}
}

func FuzzPatterns(f *testing.F) {
	f.Add("index.docker.io/team/*,r.example:443/app")
	f.Fuzz(func(t *testing.T, text string) {
		ps, _ := ParsePatterns([]string{text})
		if again, err := ParsePatterns(ps); err == nil && !slices.Equal(again, ps) {
			t.Errorf("%q becomes %q", ps, again)
		}
	})
}

func TestWaiverGoesByOrigin(t *testing.T) {
	t.Parallel()
	const app = "r.example/app"
	for role := Stranger; role <= Local; role++ {
		for o, isWaivable := range map[Origin]bool{
			Origin{Source: FromRegistry, Scope: ClientLogin, Repository: app}:               true,
			Origin{Source: FromOldVersion, Scope: NodeLogin, Repository: app}:               true,
			Origin{Source: FromRedirect, Scope: ClientLogin, Repository: app}:               false,
			Origin{Source: FromContainerd, Scope: ClientLogin, Repository: app}:             false,
			Origin{Source: FromRegistry, Scope: ClientLogin, Repository: "r.example/other"}: false,
		} {
			got := Decide(Requester{Role: role, Waived: true}, app, o) == Allow
			if want := isWaivable && (role == Member || role == Local); got != want {
				t.Errorf("role %d, %v: allowed %t", role, o, got)
			}
		}
	}
}
