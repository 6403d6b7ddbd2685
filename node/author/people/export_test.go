package people

// RuleFor returns the most specific rule without a role for a canonical repository name; see [Names.Repository].
func (t *Trust) RuleFor(repository string) (r Rule, ok bool) { return t.ruleAs(repository, "") }
