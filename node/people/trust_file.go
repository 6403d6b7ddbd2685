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
)

// Person is somebody with all keys of hers.
type Person struct {
	Name string
	Keys []Key
}

// Rule says how many signatures images need, and whose count.
type Rule struct {
	Images     string   // a name, or a beginning with /*
	Signatures int      // 0: none is needed, whatever a shorter rule says
	Of         []string // empty: of anybody in the file
	As         string   // the role that they must have; "": any, or none

	pattern pattern
}

// Trust is a file that was read. Its zero value trusts nobody, and asks for nothing.
type Trust struct {
	People []Person
	Rules  []Rule

	owners map[string]owner // by all names of keys
}

// owner is whose a key is.
type owner struct {
	person string
	key    Key
}

var nameRegexp = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{0,63}$`)

// CheckName says whether somebody can be called so: as authors are called with dockchain
// alias, for a name means one author in both.
func CheckName(name string) error {
	switch _, err := ledger.ParseAuthorID(name); {
	case !nameRegexp().MatchString(name):
		return fmt.Errorf("%w: %.100q: use 1 to 64 of a-z 0-9 . _ - and begin with a letter or digit", ErrBadName, name)
	case name == "me" || err == nil:
		return fmt.Errorf("%w: %q has another meaning; choose another name", ErrBadName, name)
	}
	return nil
}

// validate checks what was read or changed, and makes ready to be asked. where is the place of what
// cannot be.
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
		return fmt.Errorf("%w: %s appears twice", ErrBadName, p.Name)
	case len(p.Keys) == 0:
		return fmt.Errorf("%w: %s has no key", ErrBadKey, p.Name)
	}
	return t.indexKeys(p)
}

// indexKeys notes whose the keys of a person are.
func (t *Trust) indexKeys(p *Person) error {
	var keys []Key
	for _, k := range p.Keys {
		twice := false
		for _, name := range k.names() {
			if o, taken := t.owners[name]; taken && o.person != p.Name {
				return fmt.Errorf("%w: %s of %s is %s's already", ErrTaken, name, p.Name, o.person)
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
	if r.As, err = normalizeRole(r.As); err != nil {
		return err
	}
	for _, other := range t.Rules[:i] {
		if other.pattern == r.pattern && other.As == r.As {
			return fmt.Errorf("%w: there are two rules for %s", ErrBadName, r.Images)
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
		return fmt.Errorf("%w: %d signatures are required for %s, but only %d of its people have keys", ErrUnfulfillable, r.Signatures, r.Images, can)
	}
	return nil
}

// names reads the names in the file: by its own people, for it goes to other machines.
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

// Person finds somebody by name; nil: nobody is called so.
func (t *Trust) Person(name string) *Person {
	for i := range t.People {
		if t.People[i].Name == name {
			return &t.People[i]
		}
	}
	return nil
}

// Authors are the author ids among a person's keys.
func (p Person) Authors() (all []ledger.AuthorID) {
	for _, k := range p.Keys {
		if k.Author != "" {
			all = append(all, k.Author)
		}
	}
	return all
}

// Authors are those by whom the people speak.
func (t *Trust) Authors() (all []ledger.AuthorID) {
	for _, p := range t.People {
		all = append(all, p.Authors()...)
	}
	return all
}

// State is why none of a person's keys counts now, or nil.
func (p Person) State(now time.Time) (why *Fault) {
	for _, k := range p.Keys {
		if why = k.State(now); why == nil {
			return nil
		}
	}
	return why
}

// PeopleOf are those in the file whose signatures count for a rule.
func (t *Trust) PeopleOf(r Rule) (all []Person) {
	for _, p := range t.People {
		if len(r.Of) == 0 || slices.Contains(r.Of, p.Name) {
			all = append(all, p)
		}
	}
	return all
}

// RuleFor is the rule without a role for a repository, by its one name as [Names.Repository] gives it.
func (t *Trust) RuleFor(repository string) (r Rule, ok bool) { return t.ruleAs(repository, "") }

func (t *Trust) ruleAs(repository, role string) (r Rule, ok bool) {
	for _, other := range t.Rules {
		if other.As == role && other.pattern.matches(repository) && (!ok || other.pattern.outranks(r.pattern)) {
			r, ok = other, true
		}
	}
	return r, ok
}

// Owner is the person whose key has a name, as [Key.ID] or a subkey does, and the key.
func (t *Trust) Owner(key string) (person string, k Key, ok bool) {
	o, ok := t.owners[key]
	return o.person, o.key, ok
}

// Write gives the file. What text, the present one, has besides what changed stays as it
// is, with its comments, as far as it can.
func (t *Trust) Write(text []byte) ([]byte, error) {
	if edited, ok := t.edit(text); ok {
		return edited, nil
	}
	whole := addFrame(strings.Join(append(t.personTexts(), t.ruleTexts()...), "\n"))
	if again, err := Read([]byte(whole)); err != nil || !again.equal(t) {
		return nil, errors.Join(fmt.Errorf("%w: writing and reading it again changes it", ErrBadFile), err)
	}
	return []byte(whole), nil
}

// equal tells whether two files say the same.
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
		if r.As != "" { // earlier releases refuse a file with this key
			all[i] += fmt.Sprintf("as = %q\n", r.As)
		}
	}
	return all
}
