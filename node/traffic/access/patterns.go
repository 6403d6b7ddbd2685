package access

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/upstream"
)

// Patterns is a set of repositories. Each element is a canonical HOST/REPO, or a prefix followed by "*".
type Patterns []string

// ParsePatterns accepts HOST/REPO, PREFIX/* and "*". A text may have several, between commas or spaces.
func ParsePatterns(texts []string) (all Patterns, err error) {
	for _, text := range strings.Fields(strings.ReplaceAll(strings.Join(texts, " "), ",", " ")) {
		pattern, ok := canonicalPattern(text)
		if !ok {
			return nil, fmt.Errorf("%.200q: use a repository with its registry and without a tag, such as "+
				"registry.example/team/app, or several, such as 'registry.example/team/*'", text)
		}
		all = append(all, pattern)
	}
	return all, nil
}

func canonicalPattern(text string) (pattern string, ok bool) {
	const anyPath = "x/x" // Docker Hub would add library/ to a shorter one
	name := strings.TrimPrefix(strings.ToLower(text), "https://")
	if name == "*" {
		return name, true
	}
	isPrefix := strings.HasSuffix(name, "/*")
	if isPrefix {
		name = strings.TrimSuffix(name, "*") + anyPath
	}
	_, path, _ := strings.Cut(name, "/")
	ref, err := upstream.ParseRef(name)
	switch {
	case err != nil, strings.ContainsAny(path, ":@"):
		return "", false
	case isPrefix:
		return strings.TrimSuffix(ref.Repository(), anyPath) + "*", true
	}
	return ref.Repository(), true
}

// Match reports whether ps has the canonical repository.
func (ps Patterns) Match(repository string) bool {
	return repository != "" && slices.ContainsFunc(ps, func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		matchesPrefix := isPrefix && strings.HasPrefix(repository, prefix)
		return pattern == repository || matchesPrefix
	})
}
