package index

import (
	"bytes"
	"crypto/cipher"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/blevesearch/bleve/v2/index/scorch"
)

// rankCache caches the sort key of each document, by segment and document number. Reading the keys from disk for every
// match would cost more than the search.
type rankCache struct {
	cipher cipher.Block // computes the order of tied results; nil until Index.Shuffle is called

	mu       sync.Mutex
	segments map[uint64]*segmentRanks // sort keys by segment ID; loaded on first use, as segments never change
}

// segmentRanks holds the sort keys of one segment, by document number.
type segmentRanks struct {
	sortBits       []uint16 // packed ranking key; higher ranks first
	preferredNames []spelling
	tags           []atomic.Pointer[tagKey] // nil until compared

	mu         sync.Mutex // held by load, which writes each element once; loaded elements can be read without it
	tiebreaker tiebreaker
	ties       []uint64   // tie-break key; lower ranks first
	repos      []repoHash // 0 until loaded
}

// repoHash identifies a repository within this process. The seed is random, so publishers cannot craft collisions.
type repoHash uint64

var repoSeed = maphash.MakeSeed()

// forSegment returns the sort keys of s, loading them if needed, and then evicts segments not listed in inUse.
func (r *rankCache) forSegment(s *scorch.SegmentSnapshot, inUse []*scorch.SegmentSnapshot) (*segmentRanks, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known := r.segments[s.Id()]; known != nil {
		return known, nil
	}
	made, err := r.read(s)
	if err != nil {
		return nil, err
	}
	kept := map[uint64]*segmentRanks{s.Id(): made}
	for _, other := range inUse {
		if known := r.segments[other.Id()]; known != nil {
			kept[other.Id()] = known
		}
	}
	r.segments = kept
	return made, nil
}

// reset clears the cache, because a recreated index reuses segment IDs.
func (r *rankCache) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.segments = nil
}

func (r *rankCache) read(s *scorch.SegmentSnapshot) (*segmentRanks, error) {
	made := &segmentRanks{
		sortBits:   make([]uint16, s.FullSize()),
		tags:       make([]atomic.Pointer[tagKey], s.FullSize()),
		tiebreaker: tiebreaker{cipher: r.cipher},
		ties:       make([]uint64, s.FullSize()),
		repos:      make([]repoHash, s.FullSize()),
	}
	dict, err := s.Segment().Dictionary(fieldOrder)
	if err != nil {
		return nil, err
	}
	terms := dict.AutomatonIterator(nil, nil, nil)
	for {
		term, err := terms.Next()
		if err != nil {
			return nil, err
		}
		if term == nil {
			break
		}
		docs, err := dict.PostingsList([]byte(term.Term), nil, nil)
		if err != nil {
			return nil, err
		}
		place, each := parseSortBits(term.Term), docs.Iterator(false, false, false, nil)
		for {
			doc, err := each.Next()
			if err != nil {
				return nil, err
			}
			if doc == nil {
				break
			}
			made.sortBits[doc.Number()] = place
		}
	}
	made.preferredNames, err = readPreferredNames(s)
	return made, err
}

// load fills in the keys of docs that derive from their IDs. Reading all IDs at once would page in most of the segment,
// even for a search with one match.
func (r *segmentRanks) load(s *scorch.SegmentSnapshot, docs []uint32) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, doc := range docs {
		if r.repos[doc] != 0 {
			continue
		}
		id, err := s.DocID(uint64(doc))
		if err != nil {
			return err
		}
		r.repos[doc] = repoHash(maphash.Bytes(repoSeed, id[:bytes.LastIndexByte(id, ':')]) | 1)
		if r.tiebreaker.cipher != nil && r.sortBits[doc]&byPreferred == 0 {
			r.ties[doc] = r.tiebreaker.key(id)
		}
	}
	return nil
}
