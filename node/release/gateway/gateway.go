// Package gateway says which pushes the setting publish_pushes covers.
//
// A gateway is a node with that setting. Jobs push to it as they would to any registry, under names such as acme/app,
// and it publishes them as me/acme/app. This package holds only the patterns. Package registry maps the names, waits
// for the release and confines logins, and package retention treats the releases as cache.
package gateway

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// A pattern is a repository, or the start of one followed by "*". Its first component is always complete, so that one
// can tell whether it would hide an alias or a network.
var patternRegexp = lazyregexp.New(`^` + component + `(/` + component + `)*(/([a-z0-9][a-z0-9._-]*)?\*)?$`)

const component = `[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*`

// Patterns is a set of repositories, written without their author: "acme/app", "acme/*" or "acme/web-*". A "*" also
// matches slashes. The zero value matches nothing.
type Patterns []string

// Parse returns the patterns in the values of the setting. A value may have several, between commas or spaces.
func Parse(values []string) (all Patterns, _ error) {
	for _, value := range values {
		texts := strings.Fields(strings.ReplaceAll(strings.ToLower(value), ",", " "))
		if len(texts) == 0 {
			return nil, fmt.Errorf("a pattern is empty; %s", example)
		}
		for _, text := range texts {
			if err := check(text); err != nil {
				return nil, fmt.Errorf("%.200q: %w", text, err)
			}
		}
		all = append(all, texts...)
	}
	return all, nil
}

const example = "use a name as jobs push it, such as acme/app, or several, such as 'acme/*'"

func check(pattern string) error {
	first, _, hasSlash := strings.Cut(pattern, "/")
	isHost := strings.ContainsAny(first, ".:") || first == "localhost"
	switch {
	case hasSlash && isHost:
		return fmt.Errorf("leave out the registry's host; %s", example)
	case hasSlash && first == "me":
		return fmt.Errorf("leave out me/; %s", example)
	case !patternRegexp().MatchString(pattern):
		return fmt.Errorf("this is no repository without a tag; %s", example)
	}
	return nil
}

// Match reports whether ps has repo, a name without its author.
func (ps Patterns) Match(repo string) bool {
	return slices.ContainsFunc(ps, func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return pattern == repo || (isPrefix && strings.HasPrefix(repo, prefix))
	})
}

// Roots returns the first components of the names with a slash. An alias or a network must not have such a name,
// because it would give the same names another meaning.
func (ps Patterns) Roots() (roots []string) {
	for _, pattern := range ps {
		first, _, hasSlash := strings.Cut(pattern, "/")
		if hasSlash && !slices.Contains(roots, first) {
			roots = append(roots, first)
		}
	}
	return roots
}

func (ps Patterns) String() string { return strings.Join(ps, ", ") }
