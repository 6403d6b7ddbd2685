package index

import (
	"bytes"
	"cmp"
	"container/heap"
	"context"
	"slices"

	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/index/scorch"
	blevesearch "github.com/blevesearch/bleve/v2/search"
)

// topCollector collects the top results of a query. Bleve's own sorting would read each match's ID and sort key from
// disk, which costs more than the search.
type topCollector struct {
	size     int
	sortMask uint16 // selects the sort criteria: trusted author, reputation, name length
	scored   bool   // break ties by match score
	ranks    *rankCache
	snapshot *scorch.IndexSnapshot
	err      error

	segmentRange // the Bleve index segment that holds the search hit being processed
	top          []candidate
}

// segmentRange is an index segment and its range of document numbers, [first, next).
type segmentRange struct {
	*segmentRanks
	segment     *scorch.SegmentSnapshot
	first, next uint64
}

type candidate struct {
	doc      uint64
	sortBits uint16
	tie      uint64
	score    float64
	id       []byte // document ID, loaded lazily from a mapped file; valid during the search
}

// topResults returns the best matches of q, best first, and the highest text match score of all matches. b sets how
// many results to keep and how to sort them.
func (index *Index) topResults(ctx context.Context, q query, b topCollector) ([]searchResult, float64, error) {
	req := bleve.NewSearchRequestOptions(q, 0, 0, false)
	if !b.scored {
		req.Score = "none"
	}
	b.ranks = index.ranks.Load()
	var answers []searchResult
	var collect blevesearch.MakeDocumentMatchHandler = func(c *blevesearch.SearchContext) (blevesearch.DocumentMatchHandler, bool, error) {
		b.snapshot = c.IndexReader.(*scorch.IndexSnapshot) // create always makes a scorch index
		return func(hit *blevesearch.DocumentMatch) error {
			if hit == nil {
				answers = b.sorted()
				return b.err
			}
			b.add(hit.IndexInternalID.Value(), hit.Score)
			c.DocumentMatchPool.Put(hit)
			return b.err
		}, false, nil
	}
	res, err := index.run(context.WithValue(ctx, blevesearch.MakeDocumentMatchHandlerKey, collect), req)
	if err != nil {
		return nil, 0, err
	}
	return answers, res.MaxScore, nil
}

func (b *topCollector) add(doc uint64, score float64) {
	if doc < b.first || doc >= b.next {
		if b.segmentRange = b.segmentOf(doc); b.err == nil {
			b.segmentRanks, b.err = b.ranks.forSegment(b.segment, b.snapshot.Segments())
		}
		if b.err != nil {
			return
		}
	}
	f := candidate{doc: doc, sortBits: b.sortBits[doc-b.first] & b.sortMask}
	if b.scored {
		f.score = score
	}
	if b.ties != nil && f.sortBits&byPreferred == 0 {
		f.tie = b.ties[doc-b.first]
	}
	switch {
	case len(b.top) < b.size:
		heap.Push(b, f)
	case b.compare(&f, &b.top[0]) < 0:
		b.top[0] = f
		heap.Fix(b, 0)
	}
}

func (b *topCollector) segmentOf(doc uint64) segmentRange {
	var p segmentRange
	for _, s := range b.snapshot.Segments() {
		p.segment, p.first, p.next = s, p.next, p.next+uint64(s.FullSize())
		if doc < p.next {
			break
		}
	}
	return p
}

func (b *topCollector) compare(f, g *candidate) int {
	switch {
	case f.sortBits != g.sortBits:
		return cmp.Compare(g.sortBits, f.sortBits)
	case f.score != g.score:
		return cmp.Compare(g.score, f.score)
	case f.tie != g.tie:
		return cmp.Compare(f.tie, g.tie)
	}
	return bytes.Compare(b.id(f), b.id(g))
}

func (b *topCollector) id(f *candidate) []byte {
	if f.id == nil && b.err == nil {
		p := b.segmentRange
		if f.doc < p.first || f.doc >= p.next {
			p = b.segmentOf(f.doc)
		}
		f.id, b.err = p.segment.DocID(f.doc - p.first)
	}
	return f.id
}

func (b *topCollector) sorted() []searchResult {
	slices.SortFunc(b.top, func(f, g candidate) int { return b.compare(&f, &g) })
	answers := make([]searchResult, len(b.top))
	for n := range b.top {
		f := &b.top[n]
		answers[n] = searchResult{string(b.id(f)), f.score, f.sortBits}
	}
	return answers
}

// Len and the following methods implement heap.Interface, with the worst result on top.

func (b *topCollector) Len() int           { return len(b.top) }
func (b *topCollector) Less(i, j int) bool { return b.compare(&b.top[i], &b.top[j]) > 0 }
func (b *topCollector) Swap(i, j int)      { b.top[i], b.top[j] = b.top[j], b.top[i] }
func (b *topCollector) Push(f any)         { b.top = append(b.top, f.(candidate)) }
func (b *topCollector) Pop() any           { panic("index: topCollector does not support Pop") }
