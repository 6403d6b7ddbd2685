package trustpolicy

import (
	"net"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/upstream"
)

// RepositoriesOf returns the repositories that a Docker image name may refer to, using only the trust file: one in a
// registry (alice/app on Docker Hub), one by a trusted person with that name, or one pulled through a node. For an
// invalid name it returns the repository "", which only the rule for all images matches.
func RepositoriesOf(trust *people.Trust, name string) (all []string) {
	author := func(name string) (ledger.AuthorID, bool) {
		if p := trust.Person(name); p != nil && len(p.Authors()) > 0 {
			return p.Authors()[0], true
		}
		return "", false
	}
	if r, err := (people.Names{}).Repository(qualifyName(name)); err == nil {
		all = append(all, r)
	}
	r, err := people.Names{Author: author, Here: isLoopback}.Repository(name)
	if err == nil && !slices.Contains(all, r) {
		all = append(all, r)
	}
	if len(all) == 0 {
		return []string{""}
	}
	return all
}

// aliasedRepositories returns what name would mean if it began with an alias, which only a node can resolve. Any author
// whom a rule names by id, and who has no name in the trust file, could have that alias.
func aliasedRepositories(trust *people.Trust, name string) (all []string) {
	for _, rule := range trust.Rules {
		if !isAuthors(rule.Images) || slices.ContainsFunc(trust.People, func(p people.Person) bool { return p.Owns(rule.Images) }) {
			continue
		}
		id, _, _ := strings.Cut(rule.Images, "/")
		author := func(first string) (ledger.AuthorID, bool) { return ledger.AuthorID(id), !upstream.IsHost(first) }
		r, err := people.Names{Author: author, Here: isLoopback}.Repository(name)
		if err == nil && isAuthors(r) && !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	return all
}

// isAuthors reports whether a canonical repository name is AUTHOR-ID/REPO.
func isAuthors(repository string) bool {
	first, _, _ := strings.Cut(repository, "/")
	_, err := ledger.ParseAuthorID(first)
	return err == nil
}

func isLoopback(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}
