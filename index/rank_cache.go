package index

import (
	"bytes"
	"crypto/cipher"
	"hash/maphash"
	"sync"

	"github.com/blevesearch/bleve/v2/index/scorch"
)

// rankCache caches the sort key of each document, by segment and document number. Reading the keys from disk for every
// match would cost more than the search.
type rankCache struct {
	cipher cipher.Block // computes the order of tied results; nil until Index.Shuffle is called

	mu       sync.Mutex
	segments map[uint64]*segmentRanks // sort keys by segment ID; loaded on first use, as segments never change
}

type segmentRanks struct {
	sortBits []uint16   // packed ranking key of each document; higher ranks first
	ties     []uint64   // tie-break key of each document; lower ranks first
	repos    []repoHash // repository of each document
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
	made := &segmentRanks{sortBits: make([]uint16, s.FullSize())}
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
	return made, r.readIDs(s, made)
}

// readIDs fills in the keys that derive from document IDs.
func (r *rankCache) readIDs(s *scorch.SegmentSnapshot, made *segmentRanks) error {
	made.repos = make([]repoHash, len(made.sortBits))
	made.ties = make([]uint64, len(made.sortBits))
	by := tiebreaker{cipher: r.cipher}
	for n, place := range made.sortBits {
		if place == 0 {
			continue // not a searchable document
		}
		id, err := s.DocID(uint64(n))
		if err != nil {
			return err
		}
		made.repos[n] = repoHash(maphash.Bytes(repoSeed, id[:bytes.LastIndexByte(id, ':')]))
		if r.cipher != nil && place&byPreferred == 0 {
			made.ties[n] = by.key(id)
		}
	}
	return nil
}
