package index

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/blevesearch/bleve/v2"
)

// Known is what is said of an image of another registry.
type Known struct {
	People int // who share it
	// Said are the claims, one for each digest: first what most of those say whom the user
	// prefers, then what most people say, and of equal ones the older. More counts the digests
	// that were too many to be told.
	Said      []Said
	More      int
	Preferred []*Word // what those say whom the user prefers, by their ids
}

// Said is what some people say. Where they give different images for one digest, it has one that
// the preferred give, or else most.
type Said struct {
	Claim               // Since is the first day on which one of them said so
	Last      time.Time // the day on which the last of them began to
	People    int
	Preferred int // of them
}

// Known tells what is said of images of other registries, HOST/REPO:TAG each, with up to most
// digests of each. Of whom nobody speaks is missing.
func (index *Index) Known(ctx context.Context, most int, names ...string) (map[string]*Known, error) {
	all := map[string]*Known{}
	for part := range slices.Chunk(names, maxBatch) {
		counted, err := index.countShares(ctx, part)
		if err != nil {
			return nil, fmt.Errorf("looking up who shares images: %w", err)
		}
		if err := index.loadSampleClaims(ctx, counted, most); err != nil {
			return nil, fmt.Errorf("looking up statements about images: %w", err)
		}
		for full, t := range counted {
			all[full] = t.known(most)
		}
	}
	return all, nil
}

// shareCounts is what is said of one name, by digests.
type shareCounts struct {
	authors   int
	groups    map[string]*digestGroup // by short digests
	preferred []*Word
	sorted    []*digestGroup
}

// digestGroup are those who say the same digest.
type digestGroup struct {
	digest             string // short
	authors, preferred int
	first, last        string         // days
	claimCounts        map[string]int // how many say the same to the letter, by terms
	claim              *Claim         // of one of them
}

func (index *Index) countShares(ctx context.Context, names []string) (map[string]*shareCounts, error) {
	of := oneOf(fieldShareKeys, names)
	said, err := index.count(ctx, fieldClaim, of)
	if err != nil || len(said) == 0 {
		return nil, err
	}
	all := map[string]*shareCounts{}
	for term, n := range said {
		parts := strings.Split(term, " ")
		if len(parts) != 4 {
			return nil, fmt.Errorf("%w: claim %q", ErrRebuild, term)
		}
		full, digest, day := parts[0], parts[1], parts[3]
		t := all[full]
		if t == nil {
			t = &shareCounts{groups: map[string]*digestGroup{}}
			all[full] = t
		}
		g := t.groups[digest]
		if g == nil {
			g = &digestGroup{digest: digest, first: day, last: day, claimCounts: map[string]int{}}
			t.groups[digest] = g
		}
		t.authors += n
		g.authors += n
		g.claimCounts[term] += n
		g.first, g.last = min(g.first, day), max(g.last, day)
	}
	if friends := index.preferred(); len(friends) > 0 {
		index.mu.RLock()
		defer index.mu.RUnlock()
		err = index.eachShare(allOf(of, oneOf(fieldSharer, friends)), func(w *Word) error {
			if t := all[w.Name]; t != nil && w.Claim != nil {
				t.prefer(w)
			}
			return nil
		})
	}
	for _, t := range all {
		t.sorted = slices.SortedFunc(maps.Values(t.groups), func(a, b *digestGroup) int {
			return cmp.Or(b.preferred-a.preferred, b.authors-a.authors, strings.Compare(a.first, b.first), strings.Compare(a.digest, b.digest))
		})
	}
	return all, err
}

func (t *shareCounts) prefer(w *Word) {
	t.preferred = append(t.preferred, w)
	if g := t.groups[shortHash(string(w.Digest))]; g != nil {
		g.preferred++
		g.claim = cmp.Or(g.claim, w.Claim)
	}
}

// loadSampleClaims finds for each digest that is told what somebody says who gives what most do.
func (index *Index) loadSampleClaims(ctx context.Context, all map[string]*shareCounts, most int) error {
	wanted := map[string]*digestGroup{}
	for _, t := range all {
		for _, g := range t.sorted[:min(len(t.sorted), most)] {
			if g.claim == nil {
				wanted[g.mostCommon()] = g
			}
		}
	}
	take := func(terms []string, size int) error {
		res, err := index.run(ctx, listRequest(oneOf(fieldClaim, terms), size))
		if err != nil {
			return err
		}
		for _, hit := range res.Hits {
			var w Word
			if err := decodeRecord(hit.Fields, &w); err != nil {
				return err
			}
			if w.Claim == nil {
				continue
			}
			if term := w.term(w.Name); wanted[term] != nil {
				wanted[term].claim = w.Claim
				delete(wanted, term)
			}
		}
		return nil
	}
	if len(wanted) == 0 {
		return nil
	}
	if err := take(slices.Collect(maps.Keys(wanted)), 2*len(wanted)); err != nil {
		return err
	}
	for term := range wanted { // of which others are said so often that it was not among these
		if err := take([]string{term}, 1); err != nil {
			return err
		}
	}
	return nil
}

// mostCommon is the term of what most of a group say, and of equal ones the first.
func (g *digestGroup) mostCommon() string {
	return slices.MinFunc(slices.Collect(maps.Keys(g.claimCounts)), func(a, b string) int {
		return cmp.Or(g.claimCounts[b]-g.claimCounts[a], strings.Compare(a, b))
	})
}

func (t *shareCounts) known(most int) *Known {
	k := &Known{People: t.authors, Preferred: t.preferred}
	for _, g := range t.sorted {
		if g.claim == nil || len(k.Said) == most {
			k.More++
			continue
		}
		s := Said{Claim: *g.claim, People: g.authors, Preferred: g.preferred}
		s.Since, _ = time.Parse(time.DateOnly, g.first) // as it was formatted
		s.Last, _ = time.Parse(time.DateOnly, g.last)
		k.Said = append(k.Said, s)
	}
	return k
}

// count counts the documents that match by what they have in a field.
func (index *Index) count(ctx context.Context, field string, q query) (map[string]int, error) {
	req := bleve.NewSearchRequestOptions(q, 0, 0, false)
	req.Score = "none"
	req.AddFacet(field, bleve.NewFacetRequest(field, math.MaxInt32))
	res, err := index.run(ctx, req)
	if err != nil {
		return nil, err
	}
	counts := map[string]int{}
	if f := res.Facets[field]; f != nil && f.Terms != nil {
		for _, t := range f.Terms.Terms() {
			counts[t.Term] = t.Count
		}
	}
	return counts, nil
}
