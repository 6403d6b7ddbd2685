package people_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
)

var now = time.Date(2026, 12, 20, 0, 0, 0, 0, time.UTC)

// author makes the id of an author who never said anything.
func author(name string) string {
	sum := sha256.Sum256([]byte(name))
	return string(ledger.AuthorIDOf(sum[:]))
}

func key(t *testing.T, text string) []people.Key {
	t.Helper()
	keys, err := people.ReadKeys([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// trusting has alice, bob and carol, and the rules that are given.
func trusting(t *testing.T, rules ...people.Rule) *people.Trust {
	t.Helper()
	all, err := (&people.Trust{}).Change(func(n *people.Trust) error {
		for _, name := range []string{"alice", "bob", "carol"} {
			n.Add(name, key(t, author(name))...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	all, err = all.Change(func(n *people.Trust) error {
		for _, r := range rules {
			if err := n.Require(r, now); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestLongestRuleDecides(t *testing.T) {
	t.Parallel()
	all := trusting(t,
		people.Rule{Images: "*", Signatures: 1}, people.Rule{Images: "quay.io/org/*", Signatures: 2},
		people.Rule{Images: "quay.io/org/app", Signatures: 3}, people.Rule{Images: "Docker.io/*", Signatures: 2},
		people.Rule{Images: "debian", Signatures: 0}, people.Rule{Images: "alice/*", Signatures: 2},
	)
	names := people.Names{Author: func(first string) (ledger.AuthorID, bool) {
		return ledger.AuthorID(author("alice")), first == "alices-other-name"
	}, Here: func(host string) bool { return host == "localhost:5000" }}
	for name, want := range map[string]int{
		"quay.io/org/app": 3, "quay.io/org/app:1.0": 3, "QUAY.IO/org/tool/x@sha256:12": 2, "quay.io/other": 1, "quay.io/organ/x": 1,
		"debian": 0, "docker.io/library/debian:12": 0, "docker.io/debian": 0, "index.docker.io/library/debian": 0, "localhost:5000/docker.io/library/debian": 0,
		"ubuntu": 2, "docker.io/bitnami/redis": 2, " “debian” ": 0,
		"alices-other-name/app": 2, author("alice") + "/app:1": 2, author("bob") + "/app": 1,
	} {
		repository, err := names.Repository(name)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if r, ok := all.RuleFor(repository); !ok || r.Signatures != want {
			t.Errorf("%s, which is %s: %d signatures by the rule for %s, want %d", name, repository, r.Signatures, r.Images, want)
		}
	}
}

func TestUnclearNames(t *testing.T) {
	t.Parallel()
	for _, images := range []string{"", "bitnami/redis", "bitnami/*", "debian:12", "debian*", "quay.io", "alice", "quay.io/org/**", "docker.io/*/x", "me/app", "/", "/*", "debian/", "https://github.com/org/repo", "hub.docker.com/search?q=debian"} {
		_, err := trusting(t).Change(func(n *people.Trust) error { return n.Require(people.Rule{Images: images, Signatures: 1}, now) })
		if !errors.Is(err, api.ErrBadName) {
			t.Errorf("%q: %v", images, err)
		}
	}
}

// All keys in a file are read, in the common formats, and invalid ones are reported.
func TestFilesOfKeys(t *testing.T) {
	t.Parallel()
	pem := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	public := func(k any) string {
		der, err := x509.MarshalPKIXPublicKey(k)
		if err != nil {
			t.Fatal(err)
		}
		return pem("PUBLIC KEY", der)
	}
	curve, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	numbers, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	old, next := public(&curve.PublicKey), public(&numbers.PublicKey)
	alice, err := os.ReadFile(filepath.Join("..", "..", "..", "ledger", "openpgp", "testdata", "alice.asc"))
	if err != nil {
		t.Fatal(err)
	}
	indented := "publicKeys: |-\n      " + strings.ReplaceAll(old, "\n", "\n      ")
	for name, c := range map[string]struct {
		text string
		want []string // the first letters of their ids
	}{
		"as cosign writes it":   {old, []string{"cosign:"}},
		"of Windows":            {"\ufeff" + strings.ReplaceAll(old, "\n", "\r\n"), []string{"cosign:"}},
		"out of YAML":           {indented, []string{"cosign:"}},
		"out of JSON":           {`{"key":"` + strings.ReplaceAll(old, "\n", `\n`) + `"}`, []string{"cosign:"}},
		"openssl rsa":           {pem("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&numbers.PublicKey)), []string{key(t, next)[0].ID()}},
		"the old and the new":   {old + next, []string{key(t, old)[0].ID(), key(t, next)[0].ID()}},
		"one twice":             {old + old, []string{"cosign:"}},
		"beside one of OpenPGP": {old + string(alice), []string{"cosign:", "openpgp:"}},
		"after one of OpenPGP":  {string(alice) + indented, []string{"cosign:", "openpgp:"}},
	} {
		keys, err := people.ReadKeys([]byte(c.text))
		if err != nil || len(keys) != len(c.want) {
			t.Errorf("%s: %d keys, %v", name, len(keys), err)
			continue
		}
		for i, want := range c.want {
			if !strings.HasPrefix(keys[i].ID(), want) {
				t.Errorf("%s: key %d is %s, want %s", name, i, keys[i].ID(), want)
			}
		}
	}
	for text, want := range map[string]string{
		old + pem("PRIVATE KEY", []byte("x")):            "only its owner",
		pem("ENCRYPTED SIGSTORE PRIVATE KEY", []byte{1}): "only its owner",
		old + pem("CERTIFICATE", []byte("x")):            "key 2 of 2 in the file: not a public key of cosign: it is a CERTIFICATE",
		old[:len(old)/2]:                                 "not a public key of cosign",
	} {
		if _, err := people.ReadKeys([]byte(text)); !errors.Is(err, api.ErrBadKey) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q, of\n%s", err, want, text)
		}
	}
}

// Rule patterns are interpreted like the names that users pull, or rejected. A rule that matches nothing would give
// false assurance.
func TestRulesCoverWhatIsMeant(t *testing.T) {
	t.Parallel()
	for images, covered := range map[string]string{
		"quay.io/org/": "quay.io/org/app", "https://quay.io/org/": "quay.io/org/app", "quay.io:443/org/*": "quay.io/org/app", "QUAY.io/Org/*": "quay.io/org/app",
		"https://quay.io/repository/org/app?tab=tags": "quay.io/org/app", "https://quay.io/repository/org/app/": "quay.io/org/app",
		"https://quay.io/organization/org": "quay.io/org/app", "quay.io/repository/org/*": "quay.io/org/app", "quay.io/": "quay.io/org/app",
		"hub.docker.com/*": "docker.io/library/debian", "https://hub.docker.com/_/debian": "docker.io/library/debian", "hub.docker.com/org/*": "docker.io/org/app",
		"https://hub.docker.com/u/org": "docker.io/org/app", "registry.hub.docker.com/org/*": "docker.io/org/app", "docker.io:443/org/*": "docker.io/org/app",
		"https://github.com/orgs/org/packages": "ghcr.io/org/app", "https://github.com/org/repo/pkgs/container/app": "ghcr.io/org/app",
		"https://github.com/org?tab=packages": "ghcr.io/org/app", "alice/": author("alice") + "/app", "docker pull debian": "docker.io/library/debian",
	} {
		all := trusting(t, people.Rule{Images: images, Signatures: 1})
		if _, ok := all.RuleFor(covered); !ok {
			t.Errorf("%s, kept as %s, does not cover %s", images, all.Rules[0].Images, covered)
		}
		if _, err := all.Change(func(n *people.Trust) error { return n.Forget(images) }); err != nil {
			t.Errorf("taking the rule for %s away: %v", images, err)
		}
	}
}

func TestPeopleCountOnce(t *testing.T) {
	t.Parallel()
	all := trusting(t, people.Rule{Images: "quay.io/*", Signatures: 2, Of: []string{"alice", "bob", "dora"}})
	r, _ := all.RuleFor("quay.io/org/app")
	good := func(names ...string) (said []people.Said) {
		for _, name := range names {
			said = append(said, people.Said{Key: author(name)})
		}
		return said
	}
	for _, c := range []struct {
		said []people.Said
		want bool
		text string
	}{
		{good("alice", "alice", "carol", "stranger"), false, "Signed by alice, but the rule requires 2 signatures: bob did not sign, this node has no key of dora."},
		{good("bob", "alice"), true, "Signed by alice and bob; the rule requires 2 signatures."},
		{nil, false, "No trusted signature, but the rule requires 2 signatures: alice did not sign, bob did not sign, this node has no key of dora."},
	} {
		a := all.Answer(r, c.said, now)
		if a.Enough() != c.want || a.Text() != c.text {
			t.Errorf("%v: %v, %s", c.said, a.Enough(), a.Text())
		}
	}
}

func TestInvalidRules(t *testing.T) {
	t.Parallel()
	all := trusting(t, people.Rule{Images: "debian", Signatures: 3})
	for name, change := range map[string]func(*people.Trust) error{
		"four of three": func(n *people.Trust) error { return n.Require(people.Rule{Images: "*", Signatures: 4}, now) },
		"two of one": func(n *people.Trust) error {
			return n.Require(people.Rule{Images: "*", Signatures: 2, Of: []string{"bob", "bob"}}, now)
		},
		"one who is needed": func(n *people.Trust) error { return n.Remove("bob") },
	} {
		if _, err := all.Change(change); !errors.Is(err, api.ErrUnfulfillable) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := all.Change(func(n *people.Trust) error { n.Add("eve", key(t, author("bob"))...); return nil }); !errors.Is(err, api.ErrKeyTaken) {
		t.Errorf("bob's key for eve: %v", err)
	}
}

func TestChangesLeaveTheRest(t *testing.T) {
	t.Parallel()
	file := "# mine, do not touch\r\n\r\n# my sister\r\n[[person]]\r\nname = 'alice'\r\nkeys = ['" + author("alice") + "']\r\n\r\n[[rule]]\r\n# after the break-in\r\nimages = 'debian'\r\nsignatures = 1\r\n"
	all, err := people.Read([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	next, err := all.Change(func(n *people.Trust) error {
		n.Add("bob", key(t, author("bob"))...)
		return n.Require(people.Rule{Images: "alice/*", Signatures: 1}, now)
	})
	if err != nil {
		t.Fatal(err)
	}
	text, err := next.Write([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"# mine, do not touch\n", "# my sister\n[[person]]\nname = 'alice'", "# after the break-in\n", `name = "bob"`, `images = "alice/*"`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
	again, err := people.Read(text)
	if err != nil || len(again.People) != 2 || len(again.Rules) != 2 {
		t.Errorf("%v in\n%s", err, text)
	}
}

func TestNothingLeft(t *testing.T) {
	t.Parallel()
	all := trusting(t)
	file, err := all.Write(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"alice", "bob", "carol"} {
		if all, err = all.Change(func(n *people.Trust) error { return n.Remove(name) }); err != nil {
			t.Fatal(err)
		}
	}
	if file, err = all.Write(file); err != nil || !strings.Contains(string(file), "# Whom") {
		t.Errorf("%v, %q", err, file)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte("[[person]]\nname = \"alice\"\nkeys = [\"" + author("alice") + "\"]\n\n[[rule]]\nimages = \"*\"\nsignatures = 1\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		all, err := people.Read(text)
		if err != nil {
			return
		}
		out, err := all.Write(text)
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		if again, err := people.Read(out); err != nil || len(again.People) != len(all.People) || len(again.Rules) != len(all.Rules) {
			t.Fatalf("%v\n%s\nbecame\n%s", err, text, out)
		}
	})
}
