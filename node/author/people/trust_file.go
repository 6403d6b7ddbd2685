package people

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Person is a trusted signer with one or more keys.
type Person struct {
	Name string
	Keys []Key
}

// Rule specifies how many signatures matching images need, and from whom.
type Rule struct {
	Images     string   // a repository name, or a prefix followed by /*
	Signatures int      // 0 exempts the images from broader rules
	Of         []string // allowed signers; empty: anyone in the file
	As         string   // role that a signer must state in the signature; if empty, roles are ignored

	pattern pattern
	// domain is set if Images begins with a person whose name is a domain. pattern then covers that author's images,
	// and domain those of a registry at that host. See twins.go.
	domain *pattern
}

// Trust is a parsed trust file. The zero value trusts nobody and requires no signatures.
type Trust struct {
	People []Person
	Rules  []Rule

	owners map[string]owner // the person who owns each key, by key or subkey ID
}

// owner is a key and the name of the person it belongs to.
type owner struct {
	person string
	key    Key
}

var nameRegexp = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{0,63}$`)

// CheckName returns api.ErrBadName unless name is valid for a person. The rules are those of dockchain alias, because
// both kinds of name refer to authors.
func CheckName(name string) error {
	switch _, err := ledger.ParseAuthorID(name); {
	case !nameRegexp().MatchString(name):
		return fmt.Errorf("%w: %.100q: use 1 to 64 of a-z 0-9 . _ - and begin with a letter or digit", api.ErrBadName, name)
	case name == "me" || err == nil:
		return fmt.Errorf("%w: %q has another meaning; choose another name", api.ErrBadName, name)
	}
	return nil
}

// validate checks t, indexes its keys and parses its patterns. On error, where identifies the invalid person or rule.
func (t *Trust) validate() (where string, err error) {
	t.owners = map[string]owner{}
	known := map[string]bool{}
	for i := range t.People {
		p := &t.People[i]
		if err := t.validatePerson(p, known[p.Name]); err != nil {
			return personPath(i), err
		}
		known[p.Name] = true
	}
	for i := range t.Rules {
		if err := t.validateRule(i); err != nil {
			return rulePath(i), err
		}
	}
	return "", nil
}

func personPath(i int) string { return fmt.Sprint("person ", i) }
func rulePath(i int) string   { return fmt.Sprint("rule ", i) }

func (t *Trust) validatePerson(p *Person, twice bool) error {
	switch err := CheckName(p.Name); {
	case err != nil:
		return err
	case twice:
		return fmt.Errorf("%w: %s appears twice", api.ErrBadName, p.Name)
	case len(p.Keys) == 0:
		return fmt.Errorf("%w: %s has no key", api.ErrBadKey, p.Name)
	}
	return t.indexKeys(p)
}

// indexKeys adds p's keys to t.owners and drops duplicates. It fails if a key belongs to another person.
func (t *Trust) indexKeys(p *Person) error {
	var keys []Key
	for _, k := range p.Keys {
		twice := false
		for _, name := range k.names() {
			if o, taken := t.owners[name]; taken && o.person != p.Name {
				return fmt.Errorf("%w: %s of %s is %s's already", api.ErrKeyTaken, name, p.Name, o.person)
			} else if taken && o.key.ID() == k.ID() {
				twice = true
				continue
			}
			t.owners[name] = owner{p.Name, k}
		}
		if !twice {
			keys = append(keys, k)
		}
	}
	p.Keys = keys
	return nil
}

func (t *Trust) validateRule(i int) (err error) {
	r := &t.Rules[i]
	if r.pattern, err = t.names().pattern(r.Images); err != nil {
		return err
	}
	r.domain = r.domainPattern()
	if r.As, err = normalizeRole(r.As); err != nil {
		return err
	}
	for _, other := range t.Rules[:i] {
		if other.pattern == r.pattern && other.As == r.As {
			return fmt.Errorf("%w: there are two rules for %s", api.ErrBadName, r.Images)
		}
	}
	var of []string
	for _, name := range r.Of {
		if !slices.Contains(of, name) {
			of = append(of, name)
		}
	}
	r.Of = of
	if can := len(t.PeopleOf(*r)); r.Signatures < 0 || can < r.Signatures {
		return fmt.Errorf("%w: %d signatures are required for %s, but only %d of its people have keys", api.ErrUnfulfillable, r.Signatures, r.Images, can)
	}
	return nil
}

// names returns a resolver that knows only the file's own people, so that the file means the same on every machine.
func (t *Trust) names() Names {
	return Names{Author: func(first string) (ledger.AuthorID, bool) {
		if p := t.Person(first); p != nil {
			if all := p.Authors(); len(all) > 0 {
				return all[0], true
			}
		}
		return "", false
	}}
}

// Person returns the person with the given name, or nil.
func (t *Trust) Person(name string) *Person {
	for i := range t.People {
		if t.People[i].Name == name {
			return &t.People[i]
		}
	}
	return nil
}

// Authors returns the author ids among p's keys.
func (p Person) Authors() (all []ledger.AuthorID) {
	for _, k := range p.Keys {
		if k.Author != "" {
			all = append(all, k.Author)
		}
	}
	return all
}

// Authors returns the author ids of all trusted people.
func (t *Trust) Authors() (all []ledger.AuthorID) {
	for _, p := range t.People {
		all = append(all, p.Authors()...)
	}
	return all
}

// State returns nil if p has a valid key at the time now, and otherwise the fault of p's last key.
func (p Person) State(now time.Time) (why *Fault) {
	for _, k := range p.Keys {
		if why = k.State(now); why == nil {
			return nil
		}
	}
	return why
}

// PeopleOf returns the people whose signatures can satisfy r.
func (t *Trust) PeopleOf(r Rule) (all []Person) {
	for _, p := range t.People {
		if len(r.Of) == 0 || slices.Contains(r.Of, p.Name) {
			all = append(all, p)
		}
	}
	return all
}

func (t *Trust) ruleAs(repository, role string) (r Rule, ok bool) {
	var best pattern
	for _, other := range t.Rules {
		p := other.pattern
		if other.domain != nil && other.domain.matches(repository) {
			p = *other.domain
		}
		if other.As == role && p.matches(repository) && (!ok || p.outranks(best)) {
			r, best, ok = other, p, true
		}
	}
	return r, ok
}

// Owner looks up a key by its [Key.ID] or a subkey's ID, and returns the person's name and the key.
func (t *Trust) Owner(key string) (person string, k Key, ok bool) {
	o, ok := t.owners[key]
	return o.person, o.key, ok
}

// Write returns t as TOML. text is the current file, whose comments and unchanged sections are preserved if possible.
func (t *Trust) Write(text []byte) ([]byte, error) {
	if edited, ok := t.edit(text); ok {
		return edited, nil
	}
	whole := addFrame(strings.Join(append(t.personTexts(), t.ruleTexts()...), "\n"))
	if again, err := Read([]byte(whole)); err != nil || !again.equal(t) {
		return nil, errors.Join(fmt.Errorf("%w: writing and reading it again changes it", api.ErrBadTrustFile), err)
	}
	return []byte(whole), nil
}

// equal reports whether t and u have the same people and rules.
func (t *Trust) equal(u *Trust) bool {
	return slices.Equal(t.personTexts(), u.personTexts()) && slices.Equal(t.ruleTexts(), u.ruleTexts())
}

func (t *Trust) personTexts() []string {
	all := make([]string, len(t.People))
	for i, p := range t.People {
		var b bytes.Buffer
		fmt.Fprintf(&b, "[[person]]\nname = %q\nkeys = [", p.Name)
		for i, k := range p.Keys {
			if i > 0 {
				b.WriteString(", ")
			}
			if text := k.Text(); strings.Contains(text, "\n") {
				fmt.Fprintf(&b, "\"\"\"\n%s\"\"\"", text)
			} else {
				fmt.Fprintf(&b, "%q", text)
			}
		}
		b.WriteString("]\n")
		all[i] = b.String()
	}
	return all
}

func (t *Trust) ruleTexts() []string {
	all := make([]string, len(t.Rules))
	for i, r := range t.Rules {
		all[i] = fmt.Sprintf("[[rule]]\nimages = %q\nsignatures = %d\n", r.Images, r.Signatures)
		if len(r.Of) > 0 {
			all[i] += "of = ["
			for j, name := range r.Of {
				all[i] += map[bool]string{true: ", "}[j > 0] + strconv.Quote(name)
			}
			all[i] += "]\n"
		}
		if r.As != "" {
			all[i] += fmt.Sprintf("as = %q\n", r.As)
		}
	}
	return all
}
