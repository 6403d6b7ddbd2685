package authorlog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
)

// A NamedRule is a signature rule, and the canonical repository name that selected it.
type NamedRule struct {
	people.Rule
	Repository string
}

// RulesOf returns the rules for a repository.
func RulesOf(trust *people.Trust, repository string) (all []NamedRule) {
	for _, r := range trust.RulesFor(repository) {
		all = append(all, NamedRule{r, repository})
	}
	return all
}

// ApplyRules checks the signatures in proof against rules. They count only for the repository that they sign. It
// returns nil if there are no rules.
func ApplyRules(by Checking, rules []NamedRule, proof CheckedSignatures) *CheckedRule {
	if len(rules) == 0 {
		return nil
	}
	out := &CheckedRule{Images: rules[0].Images, OK: true}
	var texts []string
	for _, r := range rules {
		var said []people.Said
		if r.Repository == proof.Repository {
			said = by.ruleSignatures(r.Rule, proof)
		}
		a := by.Trust.Answer(r.Rule, said, by.Now)
		if r.Repository != proof.Repository && r.Repository != "" {
			a.Unsure = fmt.Sprintf("the image would load as %s, but the proof is about %s", r.Repository, proof.Repository)
		}
		out.OK, texts = out.OK && a.Enough(), append(texts, a.Text())
	}
	out.Text = strings.Join(slices.Compact(texts), " ")
	return out
}

// ruleSignatures converts the signatures in proof to the input for evaluating rule.
func (by Checking) ruleSignatures(rule people.Rule, proof CheckedSignatures) (all []people.Said) {
	for _, s := range proof.Signatures {
		name, _, _ := by.Trust.Owner(s.Key)
		switch p := by.Trust.Person(name); {
		case s.State == stateUnknown, s.State == openpgp.Altered: // unverified: anyone could have forged it
		case rule.As != "" && p != nil && p.Owns(proof.Repository):
			all = append(all, p.AsPublisher(rule))
		case s.State == people.Good:
			all = append(all, people.Said{Key: s.Key, Role: s.Role, Outlived: s.Why == people.BeforeExpiry})
		default:
			all = append(all, people.Said{Key: s.Key, Role: s.Role, Fault: &people.Fault{Word: s.State, Why: s.Why}})
		}
	}
	return all
}
