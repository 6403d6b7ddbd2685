package index

import (
	"context"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/mapping"
	blevesearch "github.com/blevesearch/bleve/v2/search"
	blevequery "github.com/blevesearch/bleve/v2/search/query"
	blevindex "github.com/blevesearch/bleve_index_api"
)

// Hit is a search result: a release, or a shared image from another registry, which has no author.
type Hit struct {
	Record
	// Score is the relevance: 1 for an exact name match, less for weaker matches, and 0 if the query has no words.
	Score float64
}

// Search runs a query and ranks the results in these tiers:
//
//  1. The repository equals the query text.
//  2. The repository, or its last path element, has the same words.
//  3. All words are in the name; then in name or title; then anywhere, including description, labels, tag and
//     platforms.
//  4. The name starts with the query or is one typo away.
//  5. Every word matches a word of the name exactly, as a prefix or with one typo (from four letters); then the title
//     and exact matches anywhere count too.
//  6. Some words are in the name; then anywhere.
//
// Within a tier, images of preferred authors come first, then higher standing (see [Index.Stand]), which tier 6
// ignores. Tiers 3 and 6 then sort by tf-idf, counting repeated words once, and the others by shorter name. Ties
// follow a node-specific order; see [Index.Shuffle]. The number of sharers never matters.
//
// A query without words lists all images that pass the filters, by preference, standing and owner. total is the number
// of all matches. An invalid query returns ErrBadQuery.
func (index *Index) Search(ctx context.Context, q Query) (hits []Hit, total int, err error) {
	q, ws, err := q.read()
	if err != nil {
		return nil, 0, err
	}
	return index.search(ctx, q, ws, tiers(q.Text, ws))
}

func (index *Index) search(ctx context.Context, q Query, ws []string, ts []tier) (hits []Hit, total int, err error) {
	filters, err := index.filters(ctx, q)
	if err != nil {
		return nil, 0, fmt.Errorf("searching: %w", err)
	}
	s := search{x: index, filters: filters, want: q.Offset + q.Limit, seen: map[string]bool{}}
	for _, t := range ts {
		if len(s.found) >= s.want {
			break
		}
		if err := s.tier(ctx, t); err != nil {
			return nil, 0, fmt.Errorf("searching: %w", err)
		}
	}
	if total, err = s.total(ctx, ws); err != nil {
		return nil, 0, fmt.Errorf("searching: %w", err)
	}
	page := s.found[min(q.Offset, len(s.found)):min(s.want, len(s.found))]
	if hits, err = index.read(ctx, page); err != nil {
		return nil, 0, fmt.Errorf("searching: %w", err)
	}
	return hits, total, nil
}

// search is the state of a running search.
type search struct {
	x       *Index
	filters []query
	want    int             // results needed: offset plus limit
	found   []searchResult  // results so far, in order
	seen    map[string]bool // document IDs of the results found so far
}

type searchResult struct {
	id       string
	score    float64
	sortBits uint16
}

// tier is one ranking level of search results; see Index.Search.
type tier struct {
	q        query
	sortMask uint16  // selects the sort criteria: trusted author, reputation, name length
	scored   bool    // break ties by match score
	lo, hi   float64 // range of Hit.Score in this tier
}

// tiers returns the queries that make up a search, from the closest kind of match to the loosest. ws holds the words
// of the search text. If there are none, a single tier matches everything.
func tiers(text string, ws []string) []tier {
	if len(ws) == 0 {
		return []tier{{sortMask: byPreferred | byStanding}}
	}
	typed := joinWords(ws)
	whole := func(q query, score float64) tier {
		return tier{q: q, sortMask: byPreferred | byStanding | byLength, lo: score, hi: score}
	}
	scored := func(by uint16, q query, lo, hi float64) tier {
		return tier{q: q, sortMask: by, scored: true, lo: lo, hi: hi}
	}
	return []tier{
		whole(exact(fieldRepo, text), 1),
		whole(exact(fieldWords, typed), 0.9),
		scored(byPreferred|byStanding, matchAllWords(ws, literalIn(inName)), 0.7, 0.8),
		scored(byPreferred|byStanding, matchAllWords(ws, literalIn(inTitle)), 0.6, 0.7),
		scored(byPreferred|byStanding, matchAllWords(ws, literalIn(anywhere)), 0.5, 0.6),
		whole(fuzzyName(typed), 0.45),
		whole(matchAllWords(ws, fuzzyIn(inName)), 0.4),
		whole(matchAllWords(ws, fuzzyIn(anywhere)), 0.35),
		scored(byPreferred, matchAnyWord(ws, inName), 0.2, 0.3),
		scored(byPreferred, matchAnyWord(ws, anywhere), 0.1, 0.2),
	}
}

// tier runs the query of the ranking level t, and appends to s.found the results that no higher level found.
func (s *search) tier(ctx context.Context, t tier) error {
	clauses := []query{unscored{allOf(s.filters...)}}
	if t.q != nil {
		clauses = append(clauses, t.q)
	}
	first, highest, err := s.x.topResults(ctx, allOf(clauses...), topCollector{size: s.want + len(s.seen), sortMask: t.sortMask, scored: t.scored})
	if err != nil {
		return err
	}
	for _, a := range first {
		if s.seen[a.id] || len(s.found) >= s.want {
			continue
		}
		s.seen[a.id] = true
		match := a.score
		a.score = t.lo
		if t.scored && highest > 0 {
			a.score += (t.hi - t.lo) * t.relativeScore(sortKeyFromBits(a.sortBits), match/highest)
		}
		s.found = append(s.found, a)
	}
	return nil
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

// total counts the documents that pass the search's filters and match the search words ws, however loosely.
func (s *search) total(ctx context.Context, ws []string) (int, error) {
	clauses := slices.Clone(s.filters)
	if len(ws) > 0 {
		clauses = append(clauses, anyOf(fuzzyName(joinWords(ws)), matchAllWords(ws, fuzzyIn(anywhere)), matchAnyWord(ws, anywhere)))
	}
	req := bleve.NewSearchRequestOptions(allOf(clauses...), 0, 0, false)
	req.Score = "none"
	res, err := s.x.run(ctx, req)
	if err != nil {
		return 0, err
	}
	return int(res.Total), nil
}

// read loads the records of a page of results, skipping any that were deleted meanwhile.
func (index *Index) read(ctx context.Context, page []searchResult) ([]Hit, error) {
	hits := make([]Hit, 0, len(page))
	if len(page) == 0 {
		return hits, nil
	}
	ids := make([]string, len(page))
	for i, a := range page {
		ids[i] = a.id
	}
	res, err := index.run(ctx, listRequest(bleve.NewDocIDQuery(ids), len(ids)))
	if err != nil {
		return nil, err
	}
	records := make(map[string]Record, len(res.Hits))
	for _, hit := range res.Hits {
		var r Record
		if err := decodeRecord(hit.Fields, &r); err != nil {
			return nil, err
		}
		records[hit.ID] = r
	}
	for _, a := range page {
		if r, ok := records[a.id]; ok {
			hits = append(hits, Hit{r, a.score})
		}
	}
	return hits, nil
}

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

// unscored wraps a query so that it skips reading the data needed for scoring.
type unscored struct{ query }

func (u unscored) Searcher(
	ctx context.Context, in blevindex.IndexReader, m mapping.IndexMapping, o blevesearch.SearcherOptions,
) (blevesearch.Searcher, error) {
	o.Score = "none"
	return u.query.Searcher(ctx, in, m, o)
}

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
}

// Sets of text fields to search, most significant field first.
var (
	anywhere = []textField{{fieldName, 6}, {fieldTitle, 3}, {fieldText, 1}, {fieldExtra, 1}}
	inTitle  = anywhere[:2]
	inName   = anywhere[:1]
)

// literalIn returns a function that builds an exact query for a word in any of the fields.
func literalIn(fields []textField) func(w string) query {
	return func(w string) query {
		qs := make([]query, len(fields))
		for i, f := range fields {
			qs[i] = term(f.name, w, f.boost)
		}
		return anyOf(qs...)
	}
}

// minFuzzyLen is the minimum word length, in characters, for typo-tolerant matching.
const minFuzzyLen = 4

// fuzzyIn returns a function that builds a typo-tolerant query for one word in any of the fields. The query matches
// the exact word, prefixes of name words, and name or title words within edit distance 1 (including transposition).
// Longer fields are not fuzzy-matched, because filling them with misspellings would slow down every search.
func fuzzyIn(fields []textField) func(w string) query {
	return func(w string) query {
		qs := []query{literalIn(fields)(w), exact(fieldPrefixes, wordPrefixMark+w)}
		if utf8.RuneCountInString(w) >= minFuzzyLen {
			for _, f := range fields[:min(len(fields), len(inTitle))] {
				qs = append(qs, fuzzy(f.name, w))
			}
		}
		return anyOf(qs...)
	}
}

// fuzzyName matches repositories whose name or last path element starts with the user's search text, typed, or is one
// typo away from it.
func fuzzyName(typed string) query {
	begins := exact(fieldPrefixes, namePrefixMark+typed)
	if utf8.RuneCountInString(typed) < minFuzzyLen {
		return begins
	}
	return anyOf(begins, fuzzy(fieldWords, typed))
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
