package people

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/typed"
)

var roleRegexp = lazyregexp.New(`^([a-z0-9]+([._-]+[a-z0-9]+)*)?$`)

func normalizeRole(text string) (string, error) {
	role := strings.ToLower(typed.Word(text))
	if len(role) > ledger.MaxRole || !roleRegexp().MatchString(role) {
		return "", fmt.Errorf("%w: %.100q: a role is one word, such as rebuilt or security-review", ErrBadName, text)
	}
	return role, nil
}

// RulesFor returns all rules that a repository must satisfy: the most specific one for each role, and for no role.
func (t *Trust) RulesFor(repository string) (all []Rule) {
	roles := []string{""}
	for _, r := range t.Rules {
		if !slices.Contains(roles, r.As) {
			roles = append(roles, r.As)
		}
	}
	for _, role := range roles {
		if r, ok := t.ruleAs(repository, role); ok {
			all = append(all, r)
		}
	}
	return all
}

// IsSame reports whether two rules are for the same images and role.
func (r Rule) IsSame(other Rule) bool { return r.Images == other.Images && r.As == other.As }

// Owns reports whether the canonical repository name belongs to one of p's author ids.
func (p Person) Owns(repository string) bool {
	author, _, _ := strings.Cut(repository, "/")
	return slices.Contains(p.Authors(), ledger.AuthorID(author))
}

// AsPublisher returns a rejected signature to use in place of p's signatures on p's own image. Publishers cannot
// satisfy a rule with a role.
func (p Person) AsPublisher(r Rule) Said {
	return Said{Key: p.Keys[0].ID(), Role: r.As, Fault: &Fault{Word: Missing, Why: p.Name + " published it"}}
}
