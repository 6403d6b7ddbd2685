package fsck

import (
	"bytes"
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
)

// An extent is the position of a block in its table.
type extent struct{ offset, length int }

// A tableSurvey says which parts of a table are readable.
type tableSurvey struct {
	gap
	path        string
	blocks      []extent // the readable ones
	first, last string   // their keys
	entries     int
	newest      uint64
	isInGap     bool // the last range has no end yet
}

// surveyTables adds the database's tables to s.
func (s *Salvage) surveyTables(paths []string) error {
	levels, err := s.tableLevels(paths)
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(levels)) {
		t := &tableSurvey{path: table.NewFilename(id, s.dir), gap: gap{level: levels[id], maxVersion: math.MaxUint64}}
		data, err := s.readFile(t.path)
		if err != nil {
			return err
		}
		if index, start := findIndex(data); index != nil {
			t.followIndex(data, index, s.flips)
		} else {
			t.scan(data, start)
		}
		s.tables, s.newest = append(s.tables, t), max(s.newest, t.newest)
	}
	for _, t := range s.tables {
		if len(t.Ranges) > 0 {
			t.excludeSiblings(s.tables)
			s.gaps = append(s.gaps, t.gap)
		}
	}
	return nil
}

// tableLevels returns the tables to read, with their levels. A table that the manifest does not list gets level 0.
func (s *Salvage) tableLevels(paths []string) (map[uint64]int, error) {
	listed, err := New(s.dir).readManifest()
	if err != nil && damage.In(err) == nil {
		return nil, err
	}
	levels, lastListed, isWhole := map[uint64]int{}, uint64(0), true
	for id, t := range listed {
		levels[id], lastListed = int(t.Level), max(lastListed, id)
		isWhole = isWhole && slices.Contains(paths, table.NewFilename(id, s.dir))
	}
	for _, path := range paths {
		id, isTable := table.ParseFileID(path)
		wasCompacted := isWhole && id < lastListed // it would bring deleted records back
		if _, isListed := listed[id]; isTable && !isListed && !wasCompacted {
			levels[id] = 0
		}
	}
	return levels, nil
}

func (t *tableSurvey) followIndex(data []byte, index *fb.TableIndex, flips bitFlips) {
	t.newest, t.maxVersion, t.Filter = index.MaxVersion(), index.MaxVersion(), bytes.Clone(index.BloomFilterBytes())
	for i := range index.OffsetsLength() {
		var o fb.BlockOffset
		index.Offsets(&o, i)
		start := min(int(o.Offset()), len(data))
		block := data[start:min(start+int(o.Len()), len(data))]
		if entries := flips.readBlock(place{t.path, int64(start)}, block); entries != nil {
			t.addBlock(extent{start, len(block)}, entries)
		} else {
			t.startGap(string(y.ParseKey(o.KeyBytes())))
		}
	}
}

// readBlock is the function readBlock, but corrects a flipped bit.
func (known bitFlips) readBlock(at place, block []byte) []entry {
	if entries := readBlock(block); entries != nil {
		return entries
	}
	known.correct(at, block, func() bool { return readBlock(block) != nil })
	return readBlock(block)
}

// scan finds the blocks of a table without an index, by trying each offset. All have the same compression.
func (t *tableSurvey) scan(data []byte, indexStart int) {
	for at := 0; at <= len(data); {
		length := 0
		if len(t.blocks) == 0 || compressionOf(data[at:]) == compressionOf(data[t.blocks[0].offset:]) {
			length = blockLength(data[at:])
		}
		switch entries := readBlock(data[at : at+length]); {
		case entries != nil:
			t.addBlock(extent{at, length}, entries)
			at += length
		case !t.isInGap && at > 0 && (at == indexStart || startsIndex(data[at:], t.entries)):
			return
		default:
			t.startGap("")
			at++
		}
	}
}

func (t *tableSurvey) addBlock(at extent, entries []entry) {
	if t.isInGap { // newer versions of a key come first, so the gap may have one
		t.Ranges[len(t.Ranges)-1].To, t.isInGap = entries[0].key, false
	}
	t.blocks, t.entries = append(t.blocks, at), t.entries+len(entries)
	t.first, t.last = cmp.Or(t.first, entries[0].key), entries[len(entries)-1].key
	for _, e := range entries {
		t.newest = max(t.newest, e.version)
	}
}

func (t *tableSurvey) startGap(firstKey string) {
	if !t.isInGap {
		t.Ranges, t.isInGap = append(t.Ranges, loss.Range{From: max(firstKey, t.last+"\x00"), To: loss.End}), true
	}
}

// excludeSiblings narrows the gap of t. Below level 0, the tables of a level do not overlap.
func (t *tableSurvey) excludeSiblings(all []*tableSurvey) {
	for _, other := range all {
		if other == t || t.level == 0 || other.level != t.level || other.entries == 0 {
			continue
		}
		var narrowed []loss.Range
		for _, r := range t.Ranges {
			if t.entries == 0 || t.last < other.first {
				narrowed = append(narrowed, loss.Range{From: r.From, To: min(r.To, justBefore(other.first))})
			}
			if t.entries == 0 || t.last >= other.first {
				narrowed = append(narrowed, loss.Range{From: max(r.From, other.last+"\x00"), To: r.To})
			}
		}
		t.Ranges = slices.DeleteFunc(narrowed, func(r loss.Range) bool { return r.From > r.To })
	}
}

// justBefore returns an upper bound of the keys before key.
func justBefore(key string) string {
	last := len(key) - 1
	if key[last] == 0 {
		return key[:last]
	}
	return key[:last] + string([]byte{key[last] - 1}) + loss.End
}
