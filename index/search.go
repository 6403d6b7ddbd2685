package index

import (
	"context"
	"fmt"
	"slices"
)

// Hit is a search result: a release, or a shared image from another registry, which has no author.
type Hit struct {
	Record
	// Score is the relevance: 1 for an exact name match, less for weaker matches, and 0 if the query has no words.
	// It never exceeds that of an earlier hit.
	Score float64
	// OtherTags is the number of further matching tags in the repository. It is 0 unless [Query.Group] is set.
	OtherTags int
	// LooksLike is a repository of a preferred author whose name this one's could be mistaken for. It is zero if there is
	// none, and for the images of preferred authors.
	LooksLike Repo
	// Missing are the words of the query that a partial match lacks.
	Missing []string
}

// Search runs a query and ranks the results in these tiers:
//
//  1. The repository equals the query text.
//  2. The repository, or its last path element, has the same letters and digits; then nearly: it has or lacks an
//     ending of two characters, or is one typo away and mentions the query.
//  3. All words match: in a preferred image's name; then, if the name starts with the query, in the name or
//     elsewhere; then anywhere in a preferred image; then in the name; then in name or title; then anywhere, including
//     description, labels, tag and platforms.
//  4. The name starts with the query or is one typo away.
//  5. Every word matches a word of the name exactly, as its start or end, or with one typo (from four letters); then
//     the title, exact matches anywhere, and the parts of words in mixed case, such as OpenJDK, count too.
//  6. Some words match. The number of rare words counts first, then whether one is the whole name, then the number
//     of common words, such as "image". Among equals, a word in the name comes first.
//
// Words match by their English stems, and punctuation and stop words do not matter. Before these tiers come the images
// of [Query.NamedAuthor]. A registry's host at the start of the text counts only for shared and preferred images that
// have it in their name.
//
// Preferred authors' images of tiers 1 and 2 precede all others. So do those whose name has similar-looking characters,
// or is one typo away from a query that no preferred image mentions.
//
// Within a tier, images of preferred authors come first, then higher standing (see [Index.Stand]), which tier 6
// ignores. Tiers 3 and 6 then sort by tf-idf, counting repeated words once, and the others by shorter name. Ties
// follow a node-specific order; see [Index.Shuffle]. The tags of one repository have the order described below. The
// number of sharers never matters.
//
// A query without words lists all images that pass the filters, by preference, standing and owner. total is the number
// of all matches. An invalid query returns ErrBadQuery.
//
// With [Query.Group], hits, total, offset and limit count repositories. Each ranks as its best tag does, and its hit is
// a tag in that tier, so "nginx alpine" gives nginx:alpine. That is latest, or else the highest stable version, plain
// before its variants. Of equal tags, the newest wins: the last in its author's log, or the last shared tag to get its
// present digest. If preferred authors share some tags, only those count.
//
// The platform filter applies to shared images only in a grouped search that matches at most 2,000 of them. So check
// their hits with [Index.Known].
func (index *Index) Search(ctx context.Context, q Query) (hits []Hit, total int, err error) {
	q, words, err := q.read()
	if err != nil {
		return nil, 0, err
	}
	if hits, total, err = index.search(ctx, index, q, words); err != nil {
		return nil, 0, fmt.Errorf("searching: %w", err)
	}
	return hits, total, nil
}

// search finds q among the documents of source. It takes word frequencies and sharers' claims from index.
func (index *Index) search(ctx context.Context, source *Index, q Query, words []string) ([]Hit, int, error) {
	clauses, err := index.filters(ctx, q)
	if err != nil {
		return nil, 0, err
	}
	levels, inAnyTier := plan(q)
	if inAnyTier != nil {
		clauses = append(clauses, inAnyTier)
	}
	s := searcher{query: q, matching: allOf(clauses...), tiers: levels, seen: map[resultKey]bool{}}
	if q.Group && q.Platform != "" {
		if s.matching, err = index.withSharedPlatform(ctx, source, s.matching, q.Platform); err != nil {
			return nil, 0, err
		}
	}
	for _, token := range queryTokens(q.Text) {
		if len(token) > 1 {
			words = append(words, compound(token))
		}
	}
	if s.weights, err = index.weigh(words); err != nil {
		return nil, 0, err
	}
	if err := source.view(func(r *reader) error { return s.run(ctx, r) }); err != nil {
		return nil, 0, err
	}
	if err := index.pickSharedTags(ctx, s.page, q.Platform); err != nil {
		return nil, 0, err
	}
	if err := index.view(func(r *reader) error { return r.markLookalikes(s.page) }); err != nil {
		return nil, 0, err
	}
	hits := make([]Hit, len(s.page))
	for i, res := range s.page {
		hits[i] = res.hit
	}
	return hits, s.total, nil
}

// searcher runs one search on one snapshot.
type searcher struct {
	query    Query
	matching query // selects all matches
	tiers    []tier
	weights  termWeights

	seen     map[resultKey]bool // the results so far, including those before the offset
	page     []*result
	total    int
	maxScore float64 // keeps the scores descending where trust outranks a closer match
}

// result is a candidate on the requested page.
type result struct {
	candidate
	hit         Hit
	sharedNames []string // in a grouped search, the shared images among which the best is yet to be picked
}

// run sets s.page and s.total.
func (s *searcher) run(ctx context.Context, r *reader) error {
	matches, err := r.match(ctx, s.matching, nil)
	if err == nil && s.query.Line && s.query.Tag != "" {
		matches, err = r.preferExactTag(ctx, matches, s.query.Tag)
	}
	if err != nil {
		return err
	}
	s.total, s.maxScore = matches.len(), 1
	var tags map[repoHash]int
	if s.query.Group {
		if tags, err = r.countTags(ctx, matches); err != nil {
			return err
		}
		s.total = len(tags)
	}
	for _, t := range s.tiers {
		if err := s.addTier(ctx, r, t, matches); err != nil {
			return err
		}
	}
	if err := s.addPartialMatches(ctx, r, matches); err != nil {
		return err
	}
	for _, res := range s.page {
		if res.hit.Record, err = res.doc.record(); err != nil {
			return err
		}
		if s.query.Group {
			res.hit.OtherTags = tags[res.repo] - 1
		}
	}
	return nil
}

// missing returns how many results are still needed to reach the end of the page.
func (s *searcher) missing() int { return min(s.query.Offset+s.query.Limit, s.total) - len(s.seen) }

// addTier adds the best results of t that no higher tier has.
func (s *searcher) addTier(ctx context.Context, r *reader, t tier, matches docSet) error {
	if s.missing() == 0 {
		return nil
	}
	matches, err := r.matchTier(ctx, t, matches)
	if err != nil || matches.len() == 0 {
		return err
	}
	best, highest, err := s.collect(ctx, r, t, matches)
	if err != nil {
		return err
	}
	var added []*result
	for _, c := range best {
		s.maxScore = min(s.maxScore, t.hi)
		s.seen[c.key(s.query.Group)] = true
		if len(s.seen) <= s.query.Offset {
			continue
		}
		score := t.lo
		if highest > 0 {
			score += (t.hi - t.lo) * t.relativeScore(sortKeyFromBits(c.sortBits), c.score/highest)
		}
		added = append(added, &result{candidate: c, hit: Hit{Score: min(score, s.maxScore)}})
	}
	s.page = append(s.page, added...)
	if s.query.Group && len(added) > 0 {
		if err := r.pickTags(ctx, matches, added); err != nil {
			return err
		}
	}
	return r.markMissing(ctx, t.words, added)
}

// markMissing sets Hit.Missing to those of words that each result lacks.
func (r *reader) markMissing(ctx context.Context, words []string, results []*result) error {
	for _, w := range words {
		set, err := r.match(ctx, covering(w), nil)
		if err != nil {
			return err
		}
		for _, res := range results {
			if !set[slices.Index(r.segments, res.doc.segment)].Contains(res.doc.number) {
				res.hit.Missing = append(res.hit.Missing, w)
			}
		}
	}
	return nil
}

// matchTier returns the matches that belong to t.
func (r *reader) matchTier(ctx context.Context, t tier, matches docSet) (docSet, error) {
	if t.q == nil {
		return matches, nil
	}
	set, err := r.match(ctx, t.q, matches)
	if err != nil || t.unless == nil || set.len() == 0 {
		return set, err
	}
	if against, err := r.match(ctx, t.unless, matches); err != nil || against.len() > 0 {
		return nil, err
	}
	return set, nil
}

// collect returns the best new results in set, in the order of t, and the highest tf-idf score in the whole set.
func (s *searcher) collect(ctx context.Context, r *reader, t tier, set docSet) (best []candidate, highest float64, err error) {
	top := topCollector{size: s.missing(), grouped: s.query.Group, exclude: s.seen}
	scorers := map[*segmentReader]scorer{}
	scores := make([]float64, scanBatch)
	err = r.scan(ctx, set, func(segment *segmentReader, ranks *segmentRanks, docs []uint32) (err error) {
		if t.scored {
			if scorers[segment] == nil {
				if scorers[segment], err = newScorer(segment, t.q, s.weights); err != nil {
					return err
				}
			}
			if err := scorers[segment].score(docs, scores[:len(docs)]); err != nil {
				return err
			}
		}
		for i, doc := range docs {
			if scores[i] > highest { // faster than max, which handles NaN
				highest = scores[i]
			}
			top.add(&candidate{
				doc:      docAddress{segment, doc},
				repo:     ranks.repos[doc],
				sortBits: ranks.sortBits[doc] & t.sortMask,
				score:    scores[i],
				tie:      ranks.ties[doc],
			})
		}
		return nil
	})
	if err != nil {
		return nil, 0, err
	}
	best, err = top.sorted()
	return best, highest, err
}
