package people

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

var roleRegexp = lazyregexp.New(`^([a-z0-9]+([._-]+[a-z0-9]+)*)?$`)

func normalizeRole(text string) (string, error) {
	role := strings.ToLower(typed.Word(text))
	if len(role) > ledger.MaxRole || !roleRegexp().MatchString(role) {
		return "", fmt.Errorf("%w: %.100q: a role is one word, such as rebuilt or security-review", api.ErrBadName, text)
	}
	return role, nil
}

// RulesFor returns the signature rules that a repository must satisfy. Matching rules are grouped by the signer role
// that they require, and the most specific rule of each group applies. Rules without a role form one group.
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

// AsPublisher returns a verification result that marks p's signature as missing for the rule r, because p published
// the image. If a rule requires signers to act in a role, the publisher's own signature does not count.
func (p Person) AsPublisher(r Rule) Said {
	return Said{Key: p.Keys[0].ID(), Role: r.As, Fault: &Fault{Word: Missing, Why: p.Name + " published it"}}
}
