package trustpolicy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
)

// Trusted returns the trusted people and the rules, with warnings about rules that cannot be met.
func (ap *Approver) Trusted(context.Context) (api.TrustStatus, error) {
	trust, _, err := ap.file.read()
	if trust == nil {
		return api.TrustStatus{}, err
	}
	s := ap.status(trust)
	if err != nil {
		s.Problem = err.Error()
	}
	for _, r := range trust.Rules { // keys expire, and people edit the file
		if err := trust.CheckRule(r, ap.deps.Clock.Now()); err != nil {
			s.Notes = append(s.Notes, err.Error())
		}
	}
	return s, nil
}

// PolicyText returns the last valid text of the policy file.
func (ap *Approver) PolicyText(context.Context) ([]byte, error) {
	if trust, _, err := ap.file.read(); trust == nil {
		return nil, err
	}
	ap.file.mu.Lock()
	defer ap.file.mu.Unlock()
	if ap.file.text == nil {
		return ap.file.trust.Write(nil) // there is no file yet
	}
	return ap.file.text, nil
}

func (ap *Approver) status(t *people.Trust) api.TrustStatus {
	s := api.TrustStatus{People: []api.TrustedPerson{}, Rules: []api.TrustRule{}, File: ap.file.path}
	for _, p := range t.People {
		out := api.TrustedPerson{Name: p.Name}
		for _, k := range p.Keys {
			key := api.TrustedKey{ID: k.ID()}
			if k.OpenPGP != nil {
				key.Names = k.OpenPGP.Names()
			}
			if f := k.State(ap.deps.Clock.Now()); f != nil {
				key.Fault = f.String()
			}
			out.Keys = append(out.Keys, key)
		}
		s.People = append(s.People, out)
	}
	for _, r := range t.Rules {
		s.Rules = append(s.Rules, api.TrustRule{Images: r.Images, Signatures: r.Signatures, Of: r.Of, As: r.As})
	}
	return s
}

// Trust adds keys to a trusted person, and creates the person if needed.
func (ap *Approver) Trust(_ context.Context, req api.TrustRequest) (api.TrustStatus, error) {
	name := strings.ToLower(typed.Word(req.Name))
	if err := people.CheckName(name); err != nil {
		return api.TrustStatus{}, err
	}
	if len(req.Keys) == 0 {
		req.Keys = []string{name}
	}
	var keys []people.Key
	for _, text := range req.Keys {
		if people.CheckName(typed.Word(text)) == nil {
			id, err := ap.deps.Catalog.ResolveAuthor(text)
			if err != nil {
				return api.TrustStatus{}, err
			}
			text = string(id)
		}
		more, err := people.ReadKeys([]byte(text))
		if err != nil {
			return api.TrustStatus{}, err
		}
		keys = append(keys, more...)
	}
	return ap.updatePolicy(func(t *people.Trust) error { t.Add(name, keys...); return nil })
}

// updatePolicy applies change to the policy file and returns the new status.
func (ap *Approver) updatePolicy(change func(*people.Trust) error) (api.TrustStatus, error) {
	t, err := ap.file.update(change)
	if err != nil {
		return api.TrustStatus{}, err
	}
	return ap.status(t), nil
}

// Distrust removes the given key ids from a person or, without keys, the whole person. It fails if a rule would become
// impossible to meet.
func (ap *Approver) Distrust(_ context.Context, name string, keys ...string) (api.TrustStatus, error) {
	now := ap.deps.Clock.Now()
	return ap.updatePolicy(func(t *people.Trust) error {
		viable := slices.DeleteFunc(slices.Clone(t.Rules), func(r people.Rule) bool { return t.CheckRule(r, now) != nil })
		if err := t.Remove(strings.ToLower(typed.Word(name)), keys...); err != nil {
			return err
		}
		for _, r := range viable {
			if err := t.CheckRule(r, now); err != nil {
				return err
			}
		}
		return nil
	})
}

// Require adds or replaces a rule that requires signatures on images. A rule for an author's domain is stored for both
// the author's id and the domain. An exemption is stored only for the id, so that it never covers a registry there.
func (ap *Approver) Require(_ context.Context, r api.TrustRule) (api.TrustStatus, error) {
	images, domain, err := ap.portablePattern(r.Images)
	if err != nil {
		return api.TrustStatus{}, err
	}
	notes := []string{"the rule covers " + people.Covers(images)}
	if domain != "" && r.Signatures > 0 {
		notes[0] += ", and " + people.Covers(domain)
	}
	twins := ap.twinPatterns(images, domain)
	s, err := ap.updatePolicy(func(t *people.Trust) error {
		for _, name := range r.Of {
			if t.Person(name) == nil {
				notes = append(notes, fmt.Sprintf("this node has no key of %s yet: dockchain trust add %s KEY", name, name))
			}
		}
		rule := people.Rule{Images: images, Signatures: r.Signatures, Of: r.Of, As: r.As}
		err := t.Require(rule, ap.deps.Clock.Now())
		for _, twin := range twins {
			hadRule := t.ForgetAs(twin, r.As) == nil
			if r.Signatures > 0 && (hadRule || twin == domain) {
				rule.Images = twin
				err = cmp.Or(err, t.Require(rule, ap.deps.Clock.Now()))
			}
		}
		return err
	})
	s.Notes = notes
	return s, err
}

// Unrequire removes the rule for an image pattern.
func (ap *Approver) Unrequire(ctx context.Context, images string) (api.TrustStatus, error) {
	return ap.UnrequireAs(ctx, images, "")
}

// UnrequireAs removes the rule for an image pattern that requires the given role.
func (ap *Approver) UnrequireAs(_ context.Context, images, role string) (api.TrustStatus, error) {
	images, domain, unresolved := ap.portablePattern(images)
	if unresolved != nil && domain == "" {
		return api.TrustStatus{}, unresolved
	}
	twins := ap.twinPatterns(images, domain)
	return ap.updatePolicy(func(t *people.Trust) error {
		err := unresolved
		if err == nil {
			err = t.ForgetAs(images, role)
		}
		for _, twin := range twins {
			if twinErr := t.ForgetAs(twin, role); twinErr == nil {
				err = nil // either rule may be missing
			}
		}
		return err
	})
}

// twinPatterns returns the results of [Approver.portablePattern] once for each domain that means their author. A change
// to her rule applies to the rules for those too, whichever of her names the user has typed.
func (ap *Approver) twinPatterns(images, domain string) []string {
	t := ap.file.People()
	first, rest, _ := strings.Cut(images, "/")
	if p := t.Person(first); p != nil && len(p.Authors()) > 0 {
		first = string(p.Authors()[0])
	}
	all := append(ap.domainNames([]string{first + "/" + rest}), domain)
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(pattern string) bool {
		host, _, _ := strings.Cut(pattern, "/")
		p := t.Person(host)
		return pattern == "" || (p != nil && len(p.Authors()) > 0) // one rule covers such a domain and the id
	})
}

// portablePattern rewrites an image pattern so that it means the same on other machines. It strips this node's
// registry host and replaces a local alias or a domain with the author id. If it replaces a domain, or fails to, it
// also returns the pattern with that domain.
func (ap *Approver) portablePattern(images string) (portable, domain string, _ error) {
	images = ap.file.withoutHost(images)
	first, rest, more := strings.Cut(images, "/")
	trust, _, err := ap.file.read()
	if trust == nil {
		return "", "", err
	}
	first = nameproof.ASCII(first)
	if p := trust.Person(first); more && p != nil && len(p.Authors()) > 0 {
		return first + "/" + rest, "", nil
	}
	if !more {
		return images, "", nil
	}
	id, err := ap.deps.Catalog.ResolveAuthor(first)
	if errors.Is(err, api.ErrNoAlias) {
		return images, "", nil
	}
	if upstream.IsHost(first) {
		domain = first + "/" + rest
	}
	return string(id) + "/" + rest, domain, err
}

// CheckAlias returns ErrAliasTaken if name belongs to a trusted person with a different author.
func (ap *Approver) CheckAlias(name string, author ledger.AuthorID) error {
	trust, _, _ := ap.file.read()
	if trust == nil {
		return nil
	}
	if p := trust.Person(typed.Word(name)); p != nil && len(p.Authors()) > 0 && !slices.Contains(p.Authors(), author) {
		return fmt.Errorf("%w: %s is %s in dockchain trust", api.ErrAliasTaken, name, p.Authors()[0])
	}
	return nil
}

// Unnamed returns the aliases to create for trusted people who have an author but no alias yet.
func (ap *Approver) Unnamed() (all []api.Alias) {
	trust, _, _ := ap.file.read()
	if trust == nil {
		return nil
	}
	for _, p := range trust.People {
		if _, err := ap.deps.Store.Alias(p.Name); errors.Is(err, store.ErrNotFound) && len(p.Authors()) > 0 && p.Authors()[0] != ap.deps.Me.ID {
			all = append(all, api.Alias{Name: p.Name, Author: string(p.Authors()[0])})
		}
	}
	return all
}
