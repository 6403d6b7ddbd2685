package index

import (
	"fmt"
	"math"
	"slices"

	blevequery "github.com/blevesearch/bleve/v2/search/query"
	segmentapi "github.com/blevesearch/scorch_segment_api/v2"
)

// termWeights holds the squared inverse document frequency of each search word in each text field.
type termWeights map[fieldTerm]float64

func (index *Index) weigh(words []string) (termWeights, error) {
	weights := termWeights{}
	return weights, index.view(func(r *reader) error {
		docs, err := r.snapshot.DocCount()
		if err != nil {
			return err
		}
		for _, word := range words {
			word = stem(word)
			for _, field := range anywhere {
				n, err := r.docFrequency(field.name, word)
				if err != nil {
					return err
				}
				idf := 1 + math.Log(float64(max(docs, 1))/float64(n+1))
				weights[fieldTerm{field.name, word}] = idf * idf
			}
		}
		return nil
	})
}

// A scorer computes Bleve's tf-idf score, up to a constant factor, for the documents of one segment. The term frequency
// is always 1; see wordForms.
type scorer interface {
	// score sets scores[i] to the score of docs[i], or to 0 if that has none of the terms. The documents ascend, also
	// from call to call.
	score(docs []uint32, scores []float64) error
}

func newScorer(s *segmentReader, q query, weights termWeights) (scorer, error) {
	var clauses []query
	switch q := q.(type) {
	case *blevequery.TermQuery:
		postings, err := s.postings(q.Field(), q.Term)
		if err != nil {
			return nil, err
		}
		return &termScorer{
			postings: postings.Iterator(false, true, false, nil),
			weight:   q.Boost() * weights[fieldTerm{q.Field(), q.Term}],
			doc:      -1,
		}, nil
	case *blevequery.ConjunctionQuery:
		clauses = slices.DeleteFunc(slices.Clone(q.Conjuncts), isFilter)
	case *blevequery.DisjunctionQuery:
		clauses = q.Disjuncts
	default:
		return nil, fmt.Errorf("cannot score a %T", q)
	}
	if len(clauses) == 1 {
		return newScorer(s, clauses[0], weights)
	}
	sum := &sumScorer{}
	for _, clause := range clauses {
		part, err := newScorer(s, clause, weights)
		if err != nil {
			return nil, err
		}
		sum.parts = append(sum.parts, part)
	}
	return sum, nil
}

// isFilter reports whether q selects documents without scoring them.
func isFilter(q query) bool {
	term, ok := q.(*blevequery.TermQuery)
	return ok && term.Boost() == 0
}

type termScorer struct {
	postings segmentapi.PostingsIterator
	weight   float64

	doc  int64   // the document of the current posting
	norm float64 // 1/√(words in its field)
}

func (t *termScorer) score(docs []uint32, scores []float64) error {
	clear(scores)
	for i, doc := range docs {
		if t.doc < int64(doc) {
			posting, err := t.postings.Advance(uint64(doc))
			if posting == nil {
				return err
			}
			t.doc, t.norm = int64(posting.Number()), posting.Norm()
		}
		if t.doc == int64(doc) {
			scores[i] = t.weight * t.norm
		}
	}
	return nil
}

// sumScorer adds the scores of its parts, and multiplies the sum by the fraction of the parts that match.
type sumScorer struct {
	parts  []scorer
	buffer [scanBatch]float64
}

func (s *sumScorer) score(docs []uint32, scores []float64) error {
	clear(scores)
	var matches [scanBatch]uint8
	partScores := s.buffer[:len(docs)]
	for _, part := range s.parts {
		if err := part.score(docs, partScores); err != nil {
			return err
		}
		for i, score := range partScores {
			if score > 0 {
				scores[i] += score
				matches[i]++
			}
		}
	}
	for i := range scores {
		scores[i] *= float64(matches[i]) / float64(len(s.parts))
	}
	return nil
}
