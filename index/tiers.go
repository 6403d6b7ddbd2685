package index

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

// anyTier matches the documents of all tiers. ws must not be empty.
func anyTier(ws []string) query {
	return anyOf(fuzzyName(joinWords(ws)), matchAllWords(ws, fuzzyIn(anywhere)), matchAnyWord(ws, anywhere))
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
