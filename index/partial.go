package index

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/RoaringBitmap/roaring/v2"
)

const (
	// Hit.Score of a partial match lies in this range.
	minPartialScore, maxPartialScore = 0.1, 0.3
	// maxCountedTags is the size of the index up to which a word's rarity is counted in repositories. Beyond it, tags
	// count, which needs no scan.
	maxCountedTags = 20_000
	// A word is common if more than a quarter of all repositories mention it, and at least minCommon.
	minCommon = 6
	// No number of common words outweighs a whole name, and no name outweighs a further rare word.
	commonWeight, nameBonus, rareWeight = 1, 1 << 8, 1 << 16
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

// isFiller reports whether a word fits any image, however few descriptions have it.
func isFiller(word string) bool {
	return slices.Contains([]string{"container", "docker", "image", "official"}, strings.TrimSuffix(word, "s"))
}

// groupByWeight groups matches by the sum of the weights of the words that they have.
func (r *reader) groupByWeight(ctx context.Context, words []string, matches docSet) (weightGroups, error) {
	all, err := r.match(ctx, exact(fieldKind, kindSearchable), nil)
	if err != nil {
		return nil, err
	}
	count := func(set docSet) (int, error) {
		if all.len() > maxCountedTags {
			return set.len(), nil
		}
		repos, err := r.countTags(ctx, set)
		return len(repos), err
	}
	total, err := count(all)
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
		if isFiller(w) || (mentions >= minCommon && 4*mentions > total) { // as a whole name, it still outweighs a rare word
			groups = groups.raise(having, commonWeight).raise(named, rareWeight+nameBonus/2)
		} else {
			groups = groups.raise(having, rareWeight).raise(named, nameBonus)
		}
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
