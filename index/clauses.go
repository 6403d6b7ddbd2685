package index

import (
	"unicode/utf8"

	"github.com/blevesearch/bleve/v2"
	blevequery "github.com/blevesearch/bleve/v2/search/query"
)

type query = blevequery.Query

// exact returns a term query that does not affect the score.
func exact(field, value string) query {
	return term(field, value, 0)
}

func term(field, value string, boost float64) query {
	t := bleve.NewTermQuery(value)
	t.SetField(field)
	t.SetBoost(boost)
	return t
}

func allOf(qs ...query) query { return simplifyClauses(qs, bleve.NewConjunctionQuery(qs...)) }
func anyOf(qs ...query) query { return simplifyClauses(qs, bleve.NewDisjunctionQuery(qs...)) }

// simplifyClauses returns qs[0] if it is the only clause. Otherwise it returns the argument all, the compound query
// built from qs. Unwrapping is faster: in unscored searches Bleve combines bare term queries as bitmaps, but iterates
// over a term that is nested in a compound query.
func simplifyClauses(qs []query, all query) query {
	if len(qs) == 1 {
		return qs[0]
	}
	return all
}

// textField is a searchable text field and its score boost.
type textField struct {
	name  string
	boost float64
	raw   string // the field with its unstemmed words, if typos are tolerated
}

// Sets of text fields to search, most significant field first.
var (
	anywhere = []textField{
		{fieldName, 6, fieldRawName}, {fieldTitle, 3, fieldRawTitle}, {fieldText, 1, ""}, {fieldExtra, 0.25, ""},
	}
	inTitle = anywhere[:2]
	inName  = anywhere[:1]
)

// literalIn returns a function that builds a query for the forms of a word in any of the fields.
func literalIn(fields []textField) func(w string) query {
	return func(w string) query {
		w = stem(w)
		qs := make([]query, len(fields))
		for i, f := range fields {
			qs[i] = term(f.name, w, f.boost)
		}
		return anyOf(qs...)
	}
}

// covering matches the documents that have the word w anywhere, also as a part of a word.
func covering(w string) query {
	if len(w) < minPart {
		return literalIn(anywhere)(w)
	}
	return anyOf(literalIn(anywhere)(w), exact(fieldPrefixes, wordPrefixMark+w), textPart(w))
}

func textPart(w string) query { return exact(fieldPrefixes, textPartMark+stem(w)) }

// minFuzzyLen is the minimum word length, in characters, for typo-tolerant matching.
const minFuzzyLen = 4

// fuzzyIn returns a function that builds a typo-tolerant query for one word in any of the fields. The query matches
// the exact word, either end of name words, parts of other words, and name or title words within edit distance 1
// (including transposition). Longer fields are not fuzzy-matched, because filling them with misspellings would slow
// down every search.
func fuzzyIn(fields []textField) func(w string) query {
	return func(w string) query {
		qs := []query{literalIn(fields)(w), exact(fieldPrefixes, wordPrefixMark+w)}
		if len(fields) > len(inName) {
			qs = append(qs, textPart(w))
		}
		if utf8.RuneCountInString(w) >= minFuzzyLen {
			for _, f := range fields[:min(len(fields), len(inTitle))] {
				qs = append(qs, fuzzy(f.raw, w))
			}
		}
		return anyOf(qs...)
	}
}

// misspelledName matches repositories whose name or last path element is at most one typo away from name.
func misspelledName(name string) query {
	if utf8.RuneCountInString(name) < minFuzzyLen {
		return exact(fieldWords, name)
	}
	return fuzzy(fieldWords, name)
}

// otherEnding matches repositories whose name adds a short ending to name, or lacks one.
func otherEnding(name string) query {
	qs := []query{exact(fieldShortened, name)}
	for _, shorter := range withoutEndings(name) {
		qs = append(qs, exact(fieldWords, shorter))
	}
	return anyOf(qs...)
}

// matchAllTokens matches documents that have the words of each token in the fields, apart or as a compound.
func matchAllTokens(tokens [][]string, fields []textField) query {
	qs := make([]query, len(tokens))
	for i, words := range tokens {
		qs[i] = matchAllWords(words, literalIn(fields))
		if len(words) > 1 {
			qs[i] = anyOf(qs[i], literalIn(fields)(compound(words)))
		}
	}
	return allOf(qs...)
}

func fuzzy(field, s string) query {
	f := bleve.NewFuzzyQuery(s)
	f.SetField(field)
	f.SetFuzziness(1)
	return f
}

// matchAllWords returns the conjunction of one(w) for all words w.
func matchAllWords(ws []string, one func(string) query) query {
	qs := make([]query, len(ws))
	for i, w := range ws {
		qs[i] = one(w)
	}
	return allOf(qs...)
}

// matchAnyWord matches documents with at least one of the words in the given fields.
func matchAnyWord(ws []string, fields []textField) query {
	qs := make([]query, len(ws))
	for i, w := range ws {
		qs[i] = literalIn(fields)(w)
	}
	return anyOf(qs...)
}
