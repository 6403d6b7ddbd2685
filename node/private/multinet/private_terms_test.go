package multinet

import (
	"io"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

func TestNamesPrivate(t *testing.T) {
	t.Parallel()
	d, author := digest.FromString("app").String(), string(ledger.AuthorIDOf(nil))
	knowing := fakeIndex{image: Presence{Stored: true}, hasID: true}
	for term, want := range map[string]struct{ ifKnown, ifUnknown bool }{
		"":                           {},
		"nginx":                      {},
		"notacme/app":                {},
		"Acme/alice/payroll":         {true, true},
		"localhost:5000/acme/me/app": {true, true},
		d:                            {ifKnown: true},
		"app@" + d:                   {ifKnown: true},
		author + "/app":              {ifKnown: true},

		"magnet:?xt=urn:btih:" + strings.Repeat("a", 40): {ifKnown: true},
	} {
		check := func(acme Network, searched string, want bool) {
			t.Helper()
			acme.Name, acme.Private = "acme", true
			networks := []Network{{Name: "public", Index: knowing}, acme}
			if got := NamesPrivate(t.Context(), networks, searched, []string{term}); got != want {
				t.Errorf("%q in %s: got %v, want %v", term, searched, got, want)
			}
		}
		check(Network{Index: knowing}, "public", want.ifKnown)
		check(Network{Err: io.EOF}, "public", want.ifKnown)
		check(Network{Index: fakeIndex{}}, "public", want.ifUnknown)
		check(Network{Index: knowing}, "acme", false)
	}
}
