package index

import (
	"context"
	"fmt"

	"github.com/RoaringBitmap/roaring/v2"
	blevequery "github.com/blevesearch/bleve/v2/search/query"
	segmentapi "github.com/blevesearch/scorch_segment_api/v2"
)

// docSet is a set of documents: one bitmap of document numbers for each segment of a reader.
type docSet []*roaring.Bitmap

func (set docSet) len() (n int) {
	for _, docs := range set {
		n += int(docs.GetCardinality())
	}
	return n
}

// combine applies op, such as [roaring.And], to the documents of set and other.
func (set docSet) combine(op func(a, b *roaring.Bitmap) *roaring.Bitmap, other docSet) docSet {
	combined := make(docSet, len(set))
	for i := range set {
		combined[i] = op(set[i], other[i])
	}
	return combined
}

// match returns the documents that match q. If within is not nil, it considers only those.
//
// It combines the terms' bitmaps. Bleve's searchers would step through the matches of a nested query one by one, which
// is several times slower.
func (r *reader) match(ctx context.Context, q query, within docSet) (docSet, error) {
	set := make(docSet, len(r.segments))
	for i, s := range r.segments {
		docs, err := r.matchSegment(ctx, s, q)
		if err != nil {
			return nil, err
		}
		if within != nil {
			docs = roaring.And(docs, within[i])
		}
		set[i] = docs
	}
	return set, ctx.Err()
}

func (r *reader) matchSegment(ctx context.Context, s *segmentReader, q query) (*roaring.Bitmap, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	switch q := q.(type) {
	case *blevequery.TermQuery:
		return s.withTerm(fieldTerm{q.Field(), q.Term})
	case *blevequery.DocIDQuery:
		return s.withAnyTerm("_id", q.IDs...)
	case *blevequery.FuzzyQuery:
		terms, err := r.expand(q)
		if err != nil {
			return nil, err
		}
		return s.withAnyTerm(q.Field(), terms...)
	case *blevequery.ConjunctionQuery:
		return r.matchAll(ctx, s, q.Conjuncts)
	case *blevequery.DisjunctionQuery:
		sets, err := r.matchEach(ctx, s, q.Disjuncts)
		return roaring.FastOr(sets...), err
	}
	return nil, fmt.Errorf("cannot match a %T", q)
}

// matchAll intersects the matches of qs, and stops at the first that has none.
func (r *reader) matchAll(ctx context.Context, s *segmentReader, qs []query) (*roaring.Bitmap, error) {
	sets := make([]*roaring.Bitmap, len(qs))
	for i, q := range qs {
		docs, err := r.matchSegment(ctx, s, q)
		if err != nil || docs.IsEmpty() {
			return docs, err
		}
		sets[i] = docs
	}
	return roaring.FastAnd(sets...), nil
}

func (r *reader) matchEach(ctx context.Context, s *segmentReader, qs []query) (sets []*roaring.Bitmap, err error) {
	sets = make([]*roaring.Bitmap, len(qs))
	for i, q := range qs {
		if sets[i], err = r.matchSegment(ctx, s, q); err != nil {
			return nil, err
		}
	}
	return sets, nil
}

// expand returns the indexed terms within the edit distance of q.
func (r *reader) expand(q *blevequery.FuzzyQuery) ([]string, error) {
	key := fieldTerm{q.Field(), q.Term}
	terms, ok := r.typos[key]
	if ok {
		return terms, nil
	}
	dict, err := r.snapshot.FieldDictFuzzy(q.Field(), q.Term, q.Fuzziness, "")
	if err != nil {
		return nil, err
	}
	defer dict.Close()
	for {
		entry, err := dict.Next()
		if err != nil {
			return nil, err
		}
		if entry == nil {
			r.typos[key] = terms
			return terms, nil
		}
		terms = append(terms, entry.Term)
	}
}

// withTerm returns the documents with a term. Several tiers share the bitmap, so callers must not change it.
func (s *segmentReader) withTerm(t fieldTerm) (_ *roaring.Bitmap, err error) {
	if s.terms[t] == nil {
		s.terms[t], err = s.withAnyTerm(t.field, t.term)
	}
	return s.terms[t], err
}

// withAnyTerm returns the documents whose field has at least one of the terms.
func (s *segmentReader) withAnyTerm(field string, terms ...string) (*roaring.Bitmap, error) {
	docs := roaring.New()
	for _, term := range terms {
		postings, err := s.postings(field, term)
		if err != nil {
			return nil, err
		}
		it := postings.Iterator(false, false, false, nil).(segmentapi.OptimizablePostingsIterator)
		if doc, single := it.DocNum1Hit(); single {
			docs.Add(uint32(doc))
		} else if bitmap := it.ActualBitmap(); bitmap != nil {
			docs.Or(bitmap)
		}
	}
	return docs, nil
}

// scanBatch is how many documents a search visits between two checks for cancellation.
const scanBatch = 1024

// scan passes the documents of set to visit in batches, in ascending order, with their segment and its sort keys.
func (r *reader) scan(ctx context.Context, set docSet, visit func(*segmentReader, *segmentRanks, []uint32) error) error {
	batch := make([]uint32, scanBatch)
	for i, s := range r.segments {
		if set[i].IsEmpty() {
			continue
		}
		ranks, err := r.ranks.forSegment(s.SegmentSnapshot, r.snapshot.Segments())
		if err != nil {
			return err
		}
		s.ranks = ranks
		docs := set[i].ManyIterator()
		for n := docs.NextMany(batch); n > 0; n = docs.NextMany(batch) {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := ranks.load(s.SegmentSnapshot, batch[:n]); err != nil {
				return err
			}
			if err := visit(s, ranks, batch[:n]); err != nil {
				return err
			}
		}
	}
	return nil
}
