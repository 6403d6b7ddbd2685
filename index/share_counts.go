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

// Known summarizes who shares an image name from another registry (HOST/REPO:TAG), and which digests they say the tag
// points to.
type Known struct {
	People int // number of authors who share the name
	// Said has one element for each digest that sharers report for the image name. Digests reported by more trusted
	// authors come first, then those with more authors overall, then older ones. The More field counts the digests
	// omitted.
	Said      []Said
	More      int
	Preferred []*Word // records of the sharers whom the user trusts, sorted by author ID
}

// Said groups the authors who report the same digest for a tag in another registry. They may offer different torrents
// of that image. Claim then holds the torrent of an author whom the user trusts, or else the most common one.
type Said struct {
	Claim               // the reported digest; its Since is the earliest day among the authors' reports
	Last      time.Time // latest day on which an author reported this digest for the tag
	People    int
	Preferred int // number of authors who report this digest and whom the user trusts
}

// Known returns, for each image name (HOST/REPO:TAG), who shares it and which digests they report. The most argument
// caps the digests returned per name. Names that nobody shares are omitted.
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

// shareCounts counts the authors who share one image name from another registry, grouped by the digest that they
// report for it.
type shareCounts struct {
	authors   int
	groups    map[string]*digestGroup // author counts per reported digest, keyed by the digest's shortHash
	preferred []*Word
	sorted    []*digestGroup
}

// digestGroup counts the authors who report the same digest for one image name from another registry.
type digestGroup struct {
	digest             string // the reported image digest, abbreviated with shortHash
	authors, preferred int
	first, last        string         // days of the earliest and latest report of the digest, as YYYY-MM-DD
	claimCounts        map[string]int // number of authors per reported torrent and day, keyed by Claim.term
	claim              *Claim         // the report of the digest and its torrent that is shown for the group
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

// loadSampleClaims fills in the claim field of each digestGroup that lacks one, by loading the Claim that the group's
// authors make most often. all is keyed by image name. Only each name's leading groups are filled; the most argument
// says how many.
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
	for term := range wanted { // terms that more frequent ones crowded out of the first page
		if err := take([]string{term}, 1); err != nil {
			return err
		}
	}
	return nil
}

// mostCommon returns the report (digest, torrent and day, encoded by Claim.term) that the largest number of the
// group's authors made. It breaks ties alphabetically.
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
		s.Since, _ = time.Parse(time.DateOnly, g.first) // formatted by Claim.term
		s.Last, _ = time.Parse(time.DateOnly, g.last)
		k.Said = append(k.Said, s)
	}
	return k
}

// count returns the number of documents that match q, for each value of field.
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
