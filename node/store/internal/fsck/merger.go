package fsck

import (
	"container/heap"
	"errors"
	"fmt"
)

// A cursor is the rest of a table, or of the write-ahead logs.
type cursor struct {
	path    string
	level   int
	entries []entry
	blocks  []extent
}

// A merger yields the entries of all files by key, and then newest first. It is a heap of cursors with entries.
type merger struct {
	salvage *Salvage
	cursors []*cursor
}

func (s *Salvage) newMerger() (*merger, error) {
	m := &merger{salvage: s}
	err := m.add(&cursor{level: logLevel, entries: s.logged})
	for _, t := range s.tables {
		err = errors.Join(err, m.add(&cursor{path: t.path, level: t.level, blocks: t.blocks}))
	}
	return m, err
}

// peek returns the next entry and its level, or the zero entry at the end.
func (m *merger) peek() (_ entry, level int) {
	if len(m.cursors) == 0 {
		return entry{}, 0
	}
	return m.cursors[0].entries[0], m.cursors[0].level
}

func (m *merger) advance() error {
	c := heap.Pop(m).(*cursor)
	c.entries = c.entries[1:]
	return m.add(c)
}

// add puts c on the heap, unless it is at its end.
func (m *merger) add(c *cursor) error {
	if len(c.entries) == 0 && len(c.blocks) > 0 {
		at := place{c.path, int64(c.blocks[0].offset)}
		block, err := m.salvage.readAt(at, c.blocks[0].length)
		if err != nil {
			return err
		}
		c.entries, c.blocks = m.salvage.flips.readBlock(at, block), c.blocks[1:]
		if c.entries == nil {
			return fmt.Errorf("%s gave other bytes when it was read again; copy the data to another disk first", c.path)
		}
	}
	if len(c.entries) > 0 {
		heap.Push(m, c)
	}
	return nil
}

func (m *merger) Len() int      { return len(m.cursors) }
func (m *merger) Swap(i, j int) { m.cursors[i], m.cursors[j] = m.cursors[j], m.cursors[i] }
func (m *merger) Push(c any)    { m.cursors = append(m.cursors, c.(*cursor)) }

func (m *merger) Less(i, j int) bool {
	return compareEntries(m.cursors[i].entries[0], m.cursors[j].entries[0]) < 0
}

func (m *merger) Pop() any {
	last := m.cursors[len(m.cursors)-1]
	m.cursors = m.cursors[:len(m.cursors)-1]
	return last
}
