package index

import (
	"slices"

	"github.com/dockchains/dockchain/internal/typed"
)

// tier is one ranking level of search results; see Index.Search.
type tier struct {
	q        query
	unless   query    // skip the tier if any match also matches this; may be nil
	sortMask uint16   // selects the sort criteria: trusted author, reputation, name length
	scored   bool     // break ties by match score
	words    []string // if set, a match may lack some of these
	lo, hi   float64  // range of Hit.Score in this tier
}

// tiers returns the queries for images that match all of text, from the closest kind of match to the loosest. If text
// has no words, a single tier matches everything.
func tiers(text string) []tier {
	ws := splitWords(text)
	if len(ws) == 0 {
		return []tier{{sortMask: byPreferred | byStanding}}
	}
	scored := func(by uint16, q query, lo, hi float64) tier {
		return tier{q: q, sortMask: by, scored: true, lo: lo, hi: hi}
	}
	preferred := func(q query) query { return allOf(exact(fieldKind, kindPreferred), q) }
	name, tokens := compound(ws), queryTokens(text)
	words := slices.Concat(tokens...)
	mentioned, misspelled := matchAllTokens(tokens, anywhere), misspelledName(name)
	near := anyOf(otherEnding(name), exact(fieldShape, typed.Shape(name)), allOf(misspelled, mentioned))
	corrected := nameTier(preferred(misspelled), 0.85)
	corrected.unless = preferred(mentioned) // a word that preferred authors use is not a typo
	if len(tokens) > 1 {                    // the last word of "app 16" is neither an ending nor a typo
		near, corrected.q = exact(fieldWords, name), preferred(exact(fieldWords, name))
	}
	named, titled := matchAllTokens(tokens, inName), matchAllTokens(tokens, inTitle)
	begins := exact(fieldPrefixes, namePrefixMark+joinWords(ws))
	return []tier{
		nameTier(preferred(exact(fieldRepo, text)), 1),
		nameTier(preferred(exact(fieldWords, name)), 0.9),
		nameTier(preferred(near), 0.85),
		corrected,
		nameTier(exact(fieldRepo, text), 1),
		nameTier(exact(fieldWords, name), 0.9),
		nameTier(near, 0.85),
		scored(byPreferred|byStanding, preferred(named), 0.75, 0.8),
		scored(byPreferred|byStanding, allOf(begins, named), 0.72, 0.75),
		scored(byPreferred|byStanding, allOf(begins, mentioned), 0.7, 0.72),
		scored(byPreferred|byStanding, preferred(mentioned), 0.65, 0.7),
		scored(byPreferred|byStanding, named, 0.6, 0.65),
		scored(byPreferred|byStanding, titled, 0.55, 0.6),
		scored(byPreferred|byStanding, mentioned, 0.5, 0.55),
		nameTier(anyOf(begins, misspelled), 0.45),
		nameTier(matchAllWords(words, fuzzyIn(inName)), 0.4),
		nameTier(matchAllWords(words, fuzzyIn(anywhere)), 0.35),
	}
}

// anyTier matches the documents of all tiers, and the partial matches. text must have a word.
func anyTier(text string) query {
	ws := splitWords(text)
	name, tokens := compound(ws), queryTokens(text)
	words := slices.Concat(tokens...)
	qs := []query{
		misspelledName(name), exact(fieldPrefixes, namePrefixMark+joinWords(ws)),
		matchAllWords(words, fuzzyIn(anywhere)),
	}
	if len(tokens) == 1 {
		qs = append(qs, otherEnding(name), exact(fieldShape, typed.Shape(name)))
	}
	if len(words) > 1 {
		qs = append(qs, matchAnyWord(words, anywhere))
	}
	if len(words) > len(tokens) {
		qs = append(qs, matchAllTokens(tokens, anywhere))
	}
	return anyOf(qs...)
}

// relativeScore rates a search result from 0 to 1 among the results of the ranking level t. It combines the trust and
// reputation in p with match, the score of the text match.
func (t tier) relativeScore(p sortKey, match float64) float64 {
	if t.sortMask&byStanding != 0 {
		match = (float64(p.standing) + match) / (maxStanding + 1)
	}
	if p.preferred {
		match++
	}
	return match / 2
}
