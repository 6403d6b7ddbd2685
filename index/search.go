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

// Hit is an answer: a release, or an image of another registry that somebody shares, which
// has no author.
type Hit struct {
	Record
	// Score falls from the first answer to the last: 1 for the very name, less
	// for what is further from it, 0 when the query had no words.
	Score float64
}

// Search answers a query, in this order:
//
//  1. the repository typed, letter by letter;
//  2. the same words, or a repository under some path that ends in them;
//  3. every word is in the name; then in name or title; then anywhere, which
//     adds description, labels, tag and platforms;
//  4. names that begin as typed or are one typing error away;
//  5. every word is or begins a word of the name, or is one error away from
//     one (four letters or more); then of the title too, or is found anywhere;
//  6. some words are in the name; then anywhere.
//
// Within each step comes first what those released or share whom the user
// prefers, and then what has the higher standing; see [Index.Stand]. Then, within 3, comes the
// best match (tf-idf), where a word counts once however often it is repeated; elsewhere the
// shorter name. Within 6, where words are missing, standing counts nothing. Ties are in an order of this node's own; see [Index.Shuffle]. How many share an image
// never counts. Without words it lists what the filters leave, by whose it is, and then by ref.
// total counts all answers. ErrBadQuery when the query is out of bounds.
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

// search is one search under way.
type search struct {
	x       *Index
	filters []query
	want    int             // answers, from the first
	found   []searchResult  // so far, in order
	seen    map[string]bool // their ids
}

type searchResult struct {
	id       string
	score    float64
	sortBits uint16
}

// tier is one of the steps of the order of answers.
type tier struct {
	q        query
	sortMask uint16  // what counts of an answer's place
	scored   bool    // then the best match first
	lo, hi   float64 // scores are between these
}

// tiers of a query with words; one that lists everything without.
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

// tier adds the answers of one tier that were not found before.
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

// relativeScore is how far up an answer is in its tier, from 0 to 1, by its place and its match.
func (t tier) relativeScore(p sortKey, match float64) float64 {
	if t.sortMask&byStanding != 0 {
		match = (float64(p.standing) + match) / (maxStanding + 1)
	}
	if p.preferred {
		match++
	}
	return match / 2
}

// total counts what all tiers together find.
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

// read fetches the records of answers. One that went away meanwhile is left out.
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

// exact matches one term and counts nothing for the score.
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

// unscored finds what a query finds, and does not read what its scores would need.
type unscored struct{ query }

func (u unscored) Searcher(ctx context.Context, in blevindex.IndexReader, m mapping.IndexMapping, o blevesearch.SearcherOptions) (blevesearch.Searcher, error) {
	o.Score = "none"
	return u.query.Searcher(ctx, in, m, o)
}

// simplifyClauses leaves out what would hold a single clause. Where no scores are asked for, bleve joins the
// answers of terms as sets, but looks into no such holder and goes through its answers one by one.
func simplifyClauses(qs []query, all query) query {
	if len(qs) == 1 {
		return qs[0]
	}
	return all
}

// textField is a field of words, with what a word found there is worth.
type textField struct {
	name  string
	boost float64
}

// textFields, the most telling first; a search is in some of the first ones.
var (
	anywhere = []textField{{fieldName, 6}, {fieldTitle, 3}, {fieldText, 1}, {fieldExtra, 1}}
	inTitle  = anywhere[:2]
	inName   = anywhere[:1]
)

// literalIn finds a word as it is.
func literalIn(fields []textField) func(w string) query {
	return func(w string) query {
		qs := make([]query, len(fields))
		for i, f := range fields {
			qs[i] = term(f.name, w, f.boost)
		}
		return anyOf(qs...)
	}
}

// minFuzzyLen is the length in characters from which a word may have an error.
const minFuzzyLen = 4

// fuzzyIn finds a word as it is, as the beginning of a name's word, and, in name
// or title, with one letter wrong, missing, too many or swapped with its
// neighbour. Longer texts are left out: who fills them with every misspelling
// of a word would make each search for it go through all of them.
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

// fuzzyName finds repositories, or their last components, that begin with what
// was typed or are one error away from it.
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

// matchAllWords finds what one finds for every word.
func matchAllWords(ws []string, one func(string) query) query {
	qs := make([]query, len(ws))
	for i, w := range ws {
		qs[i] = one(w)
	}
	return allOf(qs...)
}

// matchAnyWord finds what has at least one of the words.
func matchAnyWord(ws []string, fields []textField) query {
	qs := make([]query, len(ws))
	for i, w := range ws {
		qs[i] = literalIn(fields)(w)
	}
	return anyOf(qs...)
}
