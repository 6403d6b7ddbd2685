package index

import (
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// plan returns the tiers of a search, and the query that matches their documents and the partial matches. That is nil
// if q has no words. A text that begins with an author or a registry's host is first read as the name of an image.
func plan(q Query) (all []tier, matching query) {
	if len(splitWords(q.Text)) == 0 {
		return tiers(""), nil
	}
	if q.NamedAuthor != "" {
		all = authorTiers(q.NamedAuthor, q.Text)
	}
	text := withoutHost(q.Text)
	if text != q.Text {
		all = append(all, hostTiers(q.Text)...)
	}
	clauses := []query{anyTier(text)}
	for _, t := range all {
		clauses = append(clauses, t.q)
	}
	return append(all, tiers(text)...), anyOf(clauses...)
}

// authorTiers returns the tiers for the images of author, whom the first word of text names.
func authorTiers(author ledger.AuthorID, text string) []tier {
	hers, rest := exact(fieldAuthor, string(author)), ""
	if i := strings.IndexAny(text, "/ "); i >= 0 {
		rest = text[i+1:]
	}
	if len(splitWords(rest)) == 0 { // the word may also name an image
		named := allOf(exact(fieldKind, kindPreferred), exact(fieldRepo, text))
		return []tier{nameTier(named, 1), {q: hers, sortMask: byPreferred | byStanding, lo: 1, hi: 1}}
	}
	all := tiers(rest)
	for i, t := range all {
		all[i].q = allOf(hers, t.q)
	}
	return all
}

// hostTiers returns the tiers for the images that have all of text, with its host, in their name. Strangers' releases
// are left out, because anyone can put a host into a name.
func hostTiers(text string) []tier {
	credible := anyOf(exact(fieldKind, kindPreferred), exact(fieldKind, kindShared))
	return []tier{
		nameTier(allOf(credible, exact(fieldRepo, text)), 1),
		nameTier(allOf(credible, matchAllTokens(queryTokens(text), inName)), 0.9),
	}
}

func nameTier(q query, score float64) tier {
	return tier{q: q, sortMask: byPreferred | byStanding | byLength, lo: score, hi: score}
}

// withoutHost removes a registry's host from the start of text, and Docker Hub's "library/" after it.
func withoutHost(text string) string {
	host, rest, ok := typed.CutHost(text)
	rest = strings.TrimPrefix(rest, "library/")
	if !ok || strings.Contains(host, " ") || len(splitWords(rest)) == 0 {
		return text
	}
	return rest
}
