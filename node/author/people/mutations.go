package people

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// Change applies change to a copy of t, and returns the validated copy. t is never modified.
func (t *Trust) Change(change func(*Trust) error) (*Trust, error) {
	next := &Trust{Rules: slices.Clone(t.Rules)}
	for _, p := range t.People {
		next.People = append(next.People, Person{p.Name, slices.Clone(p.Keys)})
	}
	if err := change(next); err != nil {
		return nil, err
	}
	if _, err := next.validate(); err != nil {
		return nil, err
	}
	return next, nil
}

// Add adds keys to the named person, creating the person if needed. A key replaces an existing one with the same ID,
// but its revocations stay.
func (t *Trust) Add(name string, keys ...Key) {
	p := t.Person(name)
	if p == nil {
		t.People = append(t.People, Person{Name: name})
		p = &t.People[len(t.People)-1]
	}
	for _, k := range keys {
		i := slices.IndexFunc(p.Keys, func(old Key) bool { return old.ID() == k.ID() })
		if i < 0 {
			p.Keys = append(p.Keys, k)
		} else {
			p.Keys[i] = p.Keys[i].replacedBy(k)
		}
	}
	t.mergeTwins()
}

// Remove removes the named person or, if ids are given, only the matching keys. A person left without keys is removed
// too.
func (t *Trust) Remove(name string, ids ...string) error {
	p := t.Person(name)
	if p == nil {
		return fmt.Errorf("%w: %s", api.ErrNotTrusted, name)
	}
	for _, id := range ids {
		left := slices.DeleteFunc(slices.Clone(p.Keys), func(k Key) bool { return k.matchesID(id) })
		if len(left) == len(p.Keys) {
			return fmt.Errorf("%w: %s has no key %.100s", api.ErrNotTrusted, name, id)
		}
		p.Keys = left
	}
	if len(ids) == 0 || len(p.Keys) == 0 {
		t.People = slices.DeleteFunc(t.People, func(p Person) bool { return p.Name == name })
	}
	return nil
}

// matchesID reports whether the user-supplied id identifies k: in full, or by the last digits of an OpenPGP
// fingerprint.
func (k Key) matchesID(id string) bool {
	id = strings.ReplaceAll(id, " ", "")
	_, bare, _ := strings.Cut(k.ID(), ":")
	if begins, cut := strings.CutSuffix(id, "…"); cut { // truncated, as in a narrow table
		return len(begins) >= len("openpgp:")+8 && strings.HasPrefix(k.ID(), begins)
	}
	short := strings.TrimPrefix(strings.ToUpper(id), "0X")
	return strings.EqualFold(id, k.ID()) || (bare != "" && strings.EqualFold(id, bare)) || (k.OpenPGP != nil && len(short) >= 8 && strings.HasSuffix(bare, short))
}

// Require adds r, replacing any rule for the same images and role. Enough of its signers must have valid keys.
func (t *Trust) Require(r Rule, now time.Time) (err error) {
	r.Images = normalizePattern(r.Images)
	if r.pattern, err = t.names().pattern(r.Images); err != nil {
		return err
	}
	if r.As, err = normalizeRole(r.As); err != nil {
		return err
	}
	if err := t.CheckRule(r, now); err != nil {
		return err
	}
	if i := slices.IndexFunc(t.Rules, func(old Rule) bool { return old.pattern == r.pattern && old.As == r.As }); i >= 0 {
		t.Rules[i] = r
		return nil
	}
	t.Rules = append(t.Rules, r)
	return nil
}

// Forget removes the signature rule for the pattern images. It does not affect rules that require a signer role; see
// [Trust.ForgetAs].
func (t *Trust) Forget(images string) error { return t.ForgetAs(images, "") }

// ForgetAs removes the rule for an image pattern and role.
func (t *Trust) ForgetAs(images, role string) error {
	fits, err := t.names().pattern(normalizePattern(images))
	if err == nil {
		role, err = normalizeRole(role)
	}
	if err != nil {
		return err
	}
	i := slices.IndexFunc(t.Rules, func(r Rule) bool { return r.pattern == fits && r.As == role })
	if other := slices.IndexFunc(t.Rules, func(r Rule) bool { return r.pattern == fits && r.As != "" }); i < 0 && other >= 0 {
		return fmt.Errorf("%w: the rule for %s has a role; name it with --as %s", api.ErrNotTrusted, images, t.Rules[other].As)
	}
	if i < 0 {
		return fmt.Errorf("%w: there is no rule for %s", api.ErrNotTrusted, images)
	}
	t.Rules = slices.Delete(t.Rules, i, i+1)
	return nil
}
