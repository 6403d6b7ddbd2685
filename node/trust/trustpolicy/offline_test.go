package trustpolicy

import (
	"fmt"
	"testing"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
)

// Alice's signature for one repository counts under each spelling of that name, and under no other.
func TestRulesForName(t *testing.T) {
	t.Parallel()
	const alice = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
	const file = "[[person]]\nname = 'alice'\nkeys = [%q]\n[[rule]]\nimages = %q\nsignatures = 1\n"
	for _, c := range []struct {
		rule, name, signed string
		want               bool
	}{
		{"quay.io/*", "quay.io/org/app:1", "quay.io/org/app", true},
		{"quay.io/*", "quay.io/org/db:1", "quay.io/org/app", false},
		{"quay.io/*", "QUAY.IO/org/db:1", "quay.io/org/app", false},
		{"quay.io/*", "localhost:5000/quay.io/org/db:1", "quay.io/org/app", false},
		{"*", "localhost:5000/quay.io/org/app:1", "quay.io/org/app", true},
		{"*", "debian:12", "docker.io/library/debian", true},
		{"*", "org/app:1", "docker.io/org/app", true},
		{"*", "localhost:5000/org/app:1", "docker.io/org/app", false},
		{"*", "github.com/org/app:1", "quay.io/org/app", false},
		{"*", "alice/app:1", "docker.io/alice/app", true},
		{"alice/*", "alice/app:1", "docker.io/alice/app", false},
		{"*", "localhost:5000/alice/app:1", alice + "/app", true},
		{"*", alice + "/app:1", alice + "/app", true},
		{"*", "alice/app:2", alice + "/app", false},
		{"*", "alice/db:1", alice + "/app", false},
	} {
		trust, err := people.Read(fmt.Appendf(nil, file, alice, c.rule))
		if err != nil {
			t.Fatal(err)
		}
		signed := authorlog.CheckedSignatures{
			Repository: c.signed,
			Signatures: []authorlog.CheckedSignature{{Key: alice, Trusted: true, State: people.Good}},
		}
		if isAuthors(c.signed) {
			signed.Release = &authorlog.CheckedProof{Ref: c.signed + ":1"}
		}
		rules, err := rulesForName(trust, c.name, signed)
		signed.Rule = authorlog.ApplyRules(authorlog.Checking{Trust: trust}, rules, signed)
		if got := err == nil && signed.Refusal() == nil; got != c.want {
			t.Errorf("%+v: got %t, error %v, rule %+v", c, got, err, signed.Rule)
		}
	}
}

// A rule for an author's id also holds under an alias, although the trust file has none.
func TestRulesForAlias(t *testing.T) {
	t.Parallel()
	const (
		alice  = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku"
		vendor = "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"
	)
	trust, err := people.Read(fmt.Appendf(nil, "[[person]]\nname = 'alice'\nkeys = [%q]\n[[rule]]\nimages = %q\nsignatures = 1\n",
		alice, vendor+"/app"))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"acme/app:1": 1, "localhost:5000/acme/app:1": 1, "acme/db:1": 0, "quay.io/acme/app:1": 0, "app:1": 0} {
		rules, err := rulesForName(trust, name, authorlog.CheckedSignatures{Repository: "quay.io/stranger/app"})
		if err != nil || len(rules) != want {
			t.Errorf("%s: %d rules, error %v; want %d", name, len(rules), err, want)
		}
	}
}
