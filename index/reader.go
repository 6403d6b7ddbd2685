package index

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/blevesearch/bleve/v2"
	"github.com/blevesearch/bleve/v2/index/scorch"
	segmentapi "github.com/blevesearch/scorch_segment_api/v2"
)

// reader reads the segments of one snapshot of the index. It is not safe for concurrent use.
type reader struct {
	snapshot *scorch.IndexSnapshot
	segments []*segmentReader
	ranks    *rankCache
	typos    map[fieldTerm][]string // caches expand
}

type fieldTerm struct{ field, term string }

// view calls f with a reader, under the read lock. Bitmaps and document IDs may point into mapped files, so they must
// not outlive f.
func (index *Index) view(f func(*reader) error) error {
	index.mu.RLock()
	defer index.mu.RUnlock()
	if index.closed {
		return bleve.ErrorIndexClosed
	}
	return catchCorruption(func() error {
		snapshot, err := index.snapshot()
		if err != nil {
			return err
		}
		defer snapshot.Close()
		r := &reader{snapshot: snapshot, ranks: index.ranks.Load(), typos: map[fieldTerm][]string{}}
		for _, s := range snapshot.Segments() {
			r.segments = append(r.segments, &segmentReader{
				SegmentSnapshot: s,
				dictionaries:    map[string]segmentapi.TermDictionary{},
				terms:           map[fieldTerm]*roaring.Bitmap{},
			})
		}
		return f(r)
	})
}

// docFrequency counts the documents with a term.
func (r *reader) docFrequency(field, term string) (n int, err error) {
	for _, s := range r.segments {
		docs, err := s.postings(field, term)
		if err != nil {
			return 0, err
		}
		n += int(docs.Count())
	}
	return n, nil
}

// segmentReader reads one segment, whose documents are numbered from 0.
type segmentReader struct {
	*scorch.SegmentSnapshot
	dictionaries map[string]segmentapi.TermDictionary // by field; opened on first use
	terms        map[fieldTerm]*roaring.Bitmap        // caches withTerm
	ranks        *segmentRanks                        // set by reader.scan
}

// postings returns the documents that have a term and are not deleted.
func (s *segmentReader) postings(field, term string) (_ segmentapi.PostingsList, err error) {
	dict := s.dictionaries[field]
	if dict == nil {
		if dict, err = s.Segment().Dictionary(field); err != nil {
			return nil, err
		}
		s.dictionaries[field] = dict
	}
	return dict.PostingsList([]byte(term), s.Deleted(), nil)
}

// docAddress locates a document in a snapshot.
type docAddress struct {
	segment *segmentReader
	number  uint32
}

func (d docAddress) id() ([]byte, error) { return d.segment.DocID(uint64(d.number)) }

func (d docAddress) record() (r Record, err error) {
	err = d.stored(func(rec []byte) error { return json.Unmarshal(rec, &r) })
	return r, err
}

// logIndex returns a release's Record.Index at a tenth of the cost of decoding the record. The key cannot occur
// earlier in the record, because JSON escapes the quotes in strings.
func (d docAddress) logIndex() (n uint64, err error) {
	err = d.stored(func(rec []byte) (err error) {
		_, rest, _ := bytes.Cut(rec, []byte(`,"index":`))
		digits, _, _ := bytes.Cut(rest, []byte(","))
		n, err = strconv.ParseUint(string(digits), 10, 64)
		return err
	})
	return n, err
}

// stored passes the document's JSON record to decode, which must not keep it.
func (d docAddress) stored(decode func([]byte) error) error {
	decodeErr := errNoRecord
	err := d.segment.VisitDocument(uint64(d.number), func(field string, _ byte, value []byte, _ []uint64) bool {
		if field == fieldRec {
			decodeErr = decode(value)
		}
		return true
	})
	if err == nil && decodeErr != nil {
		return fmt.Errorf("%w: %w", ErrRebuild, decodeErr)
	}
	return err
}
