package index

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
)

const (
	// Hit.Score of a partial match lies in this range.
	minPartialScore, maxPartialScore = 0.1, 0.3
	// maxCountedTags is the number of matches up to which a word's rarity is counted in repositories. Beyond it, tags
	// count, which needs no scan.
	maxCountedTags = 20_000
	// Weights are in half bits. nameBonus outweighs a word that a quarter of the matches have, but no rarer one.
	nameBonus = 5
	// minMatches is the fewest matches that rarity assumes, so that a word is not common just because there are few.
	minMatches = 24
)

// addPartialMatches fills the page with the images that have only some words of the query, the heaviest first.
func (s *searcher) addPartialMatches(ctx context.Context, r *reader, matches docSet) error {
	var words []string
	for _, w := range slices.Concat(queryTokens(withoutHost(s.query.Text))...) {
		if !slices.Contains(words, w) {
			words = append(words, w)
		}
	}
	if len(words) < 2 || s.missing() == 0 {
		return nil
	}
	groups, err := r.groupByWeight(ctx, words, matches)
	if err != nil {
		return err
	}
	step := (maxPartialScore - minPartialScore) / float64(len(groups))
	for i, weight := range slices.Backward(slices.Sorted(maps.Keys(groups))) {
		lo := minPartialScore + step*float64(i)
		for _, t := range partialTiers(words, lo, lo+step) {
			if err := s.addTier(ctx, r, t, groups[weight]); err != nil {
				return err
			}
		}
	}
	return nil
}

// partialTiers returns the tiers for partial matches of equal weight. Those with a word in their name come first.
func partialTiers(words []string, lo, hi float64) []tier {
	middle := (lo + hi) / 2
	return []tier{
		{q: matchAnyWord(words, inName), sortMask: byPreferred, scored: true, words: words, lo: middle, hi: hi},
		{q: matchAnyWord(words, anywhere), sortMask: byPreferred, scored: true, words: words, lo: lo, hi: middle},
	}
}

// groupByWeight groups matches by the sum of the weights of the words that they have. A weight is the word's inverse
// document frequency, rounded so that trust decides between similar matches. A whole name gets nameBonus.
func (r *reader) groupByWeight(ctx context.Context, words []string, matches docSet) (weightGroups, error) {
	count := func(set docSet) (int, error) {
		if matches.len() > maxCountedTags {
			return set.len(), nil
		}
		repos, err := r.countTags(ctx, set)
		return len(repos), err
	}
	total, err := count(matches)
	if err != nil {
		return nil, err
	}
	groups := weightGroups{0: matches}
	for i, w := range words {
		having, err := r.match(ctx, covering(w), matches)
		if err != nil {
			return nil, err
		}
		named, err := r.match(ctx, wholeName(words, i), having)
		if err != nil {
			return nil, err
		}
		// A name does not become a common word because many authors publish it.
		mentions, err := count(having.combine(roaring.AndNot, named))
		if err != nil {
			return nil, err
		}
		weight := 2 * int(math.Round(math.Log2(1+float64(max(total, minMatches))/float64(mentions+1))))
		groups = groups.raise(having, weight).raise(named, nameBonus)
	}
	return groups, nil
}

// wholeName matches the repositories whose name or last path element is words[i], alone or with a neighbouring word.
func wholeName(words []string, i int) query {
	return anyOf(
		exact(fieldWords, words[i]),
		exact(fieldWords, compound(words[max(i-1, 0):i+1])),
		exact(fieldWords, compound(words[i:min(i+2, len(words))])),
	)
}

// weightGroups holds disjoint sets of documents by their weight. No set is empty.
type weightGroups map[int]docSet

// raise returns the groups in which docs weigh more by extra.
func (g weightGroups) raise(docs docSet, extra int) weightGroups {
	raised := weightGroups{}
	for weight, set := range g {
		raised.add(weight, set.combine(roaring.AndNot, docs))
		raised.add(weight+extra, set.combine(roaring.And, docs))
	}
	return raised
}

func (g weightGroups) add(weight int, docs docSet) {
	if docs.len() == 0 {
		return
	}
	if others, ok := g[weight]; ok {
		docs = docs.combine(roaring.Or, others)
	}
	g[weight] = docs
}
