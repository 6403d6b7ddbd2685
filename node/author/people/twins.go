package people

import (
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/upstream"
)

// A rule for an author's domain must cover the author's id, and also the domain, which may be a registry on another
// machine. If the author's name in the file is that domain, one rule covers both. Otherwise the file has two rules,
// AUTHOR-ID/PATH and DOMAIN/PATH, with the same requirement. They are called twins.

// domainPattern returns r's pattern as it reads if its first component is a registry and not a person. It returns nil
// if both readings are the same, or if r is an exemption, which never applies to a registry.
func (r Rule) domainPattern() *pattern {
	first, _, _ := strings.Cut(r.Images, "/")
	p, err := Names{}.pattern(r.Images)
	if err != nil || !upstream.IsHost(first) || p == r.pattern || r.Signatures == 0 {
		return nil
	}
	return &p
}

// HasTwin reports whether r, a rule for a domain, only repeats a rule that covers the canonical name repository.
func (t *Trust) HasTwin(r Rule, repository string) bool {
	return slices.ContainsFunc(t.Rules, func(other Rule) bool {
		return other.pattern.matches(repository) && other.isTwinOf(r)
	})
}

// isTwinOf reports whether two rules differ at most in the author or host that their patterns begin with.
func (r Rule) isTwinOf(other Rule) bool {
	isSameRequirement := r.Signatures == other.Signatures && r.As == other.As && slices.Equal(r.Of, other.Of)
	return isSameRequirement && r.pattern.withoutRoot() == other.pattern.withoutRoot()
}

// withoutRoot returns p from its first slash on.
func (p pattern) withoutRoot() pattern {
	root, _, _ := strings.Cut(p.name, "/")
	return pattern{p.name[len(root):], p.wildcard}
}

// mergeTwins removes the twin of each rule whose domain has just become the name of that twin's author.
func (t *Trust) mergeTwins() {
	for _, r := range slices.Clone(t.Rules) {
		if p, err := t.names().pattern(r.Images); err == nil && p != r.pattern {
			t.Rules = slices.DeleteFunc(t.Rules, func(other Rule) bool { return other.pattern == p && other.isTwinOf(r) })
		}
	}
}
