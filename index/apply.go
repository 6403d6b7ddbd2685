package index

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/blevesearch/bleve/v2"

	"github.com/dockchains/dockchain/ledger"
)

// logCursor records how much of an author's log is indexed. Every entry with an index below Next is indexed, and no
// entry at or above Top. Between the two there may be gaps, because entries can arrive out of order.
type logCursor struct {
	Next uint64 `json:"next"`
	Top  uint64 `json:"top"`
}

// maxBatch limits the log entries indexed in one Bleve batch, and the documents read from Bleve in one request.
const maxBatch = 1000

// Apply indexes verified entries. It is idempotent and accepts any order. l must contain the entries, and decides
// which release of a tag is the latest and whether it is revoked. If l is nil, the highest entry index wins. If l has
// a method Describe(*Record) error, that may fill in the title and description of each release.
//
// Apply does not wait for the disk. A crash may lose the last batches of up to 1,000 entries each, so after Open,
// apply the ledger's entries beyond [Index.Applied].
func (index *Index) Apply(l Ledger, entries ...*ledger.Entry) error {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	for len(entries) > 0 {
		n := min(len(entries), maxBatch)
		if err := index.applyBatch(l, entries[:n]); err != nil {
			return fmt.Errorf("applying to index: %w", err)
		}
		entries = entries[n:]
	}
	return nil
}

func (index *Index) applyBatch(l Ledger, entries []*ledger.Entry) error {
	index.mu.RLock()
	defer index.mu.RUnlock()
	c := newChangeSet()
	var shares []*ledger.Entry
	scopes := map[ledger.AuthorID]map[entryScope]bool{}
	for _, e := range entries {
		cursor, changed := c.cursors[e.Author]
		if !changed {
			cursor = index.logs[e.Author]
		}
		if e.Release != nil {
			if err := index.applyRelease(c.newest, l, e); err != nil {
				return err
			}
		}
		if e.Share != nil {
			shares = append(shares, e)
		}
		if in, ok := scopeOf(e); ok {
			if scopes[e.Author] == nil {
				scopes[e.Author] = map[entryScope]bool{}
			}
			scopes[e.Author][in] = true
		}
		if next := cursor.after(e.Index); next != cursor || changed {
			c.cursors[e.Author] = next
		}
	}
	if err := index.applyShares(c, l, shares); err != nil {
		return err
	}
	if err := index.refreshAffected(c, l, scopes); err != nil {
		return err
	}
	if err := describe(c.newest, l); err != nil {
		return err
	}
	if err := index.updateNames(c); err != nil {
		return err
	}
	return index.write(c)
}

// describe lets l complete the records, if it can.
func describe(records map[string]Record, l Ledger) error {
	describer, ok := l.(interface{ Describe(*Record) error })
	if !ok {
		return nil
	}
	for id, r := range records {
		if err := describer.Describe(&r); err != nil {
			return err
		}
		records[id] = r
	}
	return nil
}

// changeSet collects the document changes of one batch, by document ID.
type changeSet struct {
	newest           map[string]Record
	shares           map[string]*Word
	names            map[string]*sharedName // changed documents of external image names; nil deletes one
	deleted          []string
	cursors          map[ledger.AuthorID]logCursor
	preferredChanged bool // true if the set of authors whom the user trusts changed
}

func newChangeSet() *changeSet {
	return &changeSet{newest: map[string]Record{}, shares: map[string]*Word{}, names: map[string]*sharedName{}, cursors: map[ledger.AuthorID]logCursor{}}
}

// after returns m, which tracks how much of a log is indexed, updated to include the entry at index.
func (m logCursor) after(index uint64) logCursor {
	if index == m.Next {
		m.Next++
	}
	m.Top = max(m.Top, index+1)
	return m
}

// considerNewest stores r in newest under the document ID id, unless newest or the index already has a later release
// of the same tag. It skips the index lookup if r comes after every indexed entry of its author's log, which speeds up
// rebuilds.
func (index *Index) considerNewest(newest map[string]Record, id string, r Record) error {
	if other, ok := newest[id]; ok {
		if other.Index <= r.Index {
			newest[id] = r
		}
		return nil
	}
	if r.Index < index.logs[r.Author].Top {
		other, err := index.record(r.Ref())
		switch {
		case err == nil && (other.Index > r.Index || (other.Index == r.Index && other.Revoked == r.Revoked)):
			return nil
		case err != nil && !errors.Is(err, ErrNotFound):
			return err
		}
	}
	newest[id] = r
	return nil
}

// A document can convert itself to the fields that Bleve indexes.
type document interface {
	document(x *Index) (map[string]any, error)
}

func (index *Index) write(c *changeSet) error {
	batch := index.idx.NewBatch()
	put := func(id string, d document) error {
		doc, err := d.document(index)
		if err != nil {
			return err
		}
		maps.DeleteFunc(doc, func(_ string, v any) bool { return v == "" }) // empty fields still cost indexing time
		return batch.Index(id, doc)
	}
	for id, r := range c.newest {
		if err := put(id, r); err != nil {
			return err
		}
	}
	for id, w := range c.shares {
		if err := put(id, w); err != nil {
			return err
		}
	}
	for id, n := range c.names {
		if n == nil {
			batch.Delete(id)
		} else if err := put(id, n); err != nil {
			return err
		}
	}
	for author, cursor := range c.cursors {
		if err := put(logID(author), cursor); err != nil {
			return err
		}
	}
	for _, id := range c.deleted {
		batch.Delete(id)
	}
	if batch.Size() == 0 {
		return nil
	}
	if err := catchCorruption(func() error { return index.idx.Batch(batch) }); err != nil {
		return err
	}
	for author, cursor := range c.cursors {
		index.logs[author] = cursor
	}
	return nil
}

func (m logCursor) document(*Index) (map[string]any, error) {
	stored, err := json.Marshal(m)
	return map[string]any{fieldKind: kindLog, fieldRec: string(stored)}, err
}

func releaseID(ref string) string         { return "r/" + ref }
func logID(author ledger.AuthorID) string { return "l/" + string(author) }

// Applied returns, for each author, the number of leading log entries that are indexed without a gap. To catch up,
// pass each log's entries from that position on to [Index.Apply].
func (index *Index) Applied() map[ledger.AuthorID]uint64 {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	out := make(map[ledger.AuthorID]uint64, len(index.logs))
	for author, cursor := range index.logs {
		out[author] = cursor.Next
	}
	return out
}

// loadLogs reads all stored log cursors.
func (index *Index) loadLogs() (map[ledger.AuthorID]logCursor, error) {
	logs := map[ledger.AuthorID]logCursor{}
	req := listRequest(exact(fieldKind, kindLog), maxBatch)
	for {
		res, err := index.idx.SearchInContext(context.Background(), req)
		if err != nil {
			return nil, err
		}
		for _, hit := range res.Hits {
			var cursor logCursor
			if err := decodeRecord(hit.Fields, &cursor); err != nil {
				return nil, err
			}
			logs[ledger.AuthorID(hit.ID[len("l/"):])] = cursor
		}
		if len(res.Hits) < maxBatch {
			return logs, nil
		}
		req.SearchAfter = []string{res.Hits[len(res.Hits)-1].ID}
	}
}

// listRequest returns a request for the stored records of up to size matching documents, sorted by ID.
func listRequest(q query, size int) *bleve.SearchRequest {
	req := bleve.NewSearchRequestOptions(q, size, 0, false)
	req.Fields, req.Score = []string{fieldRec}, "none"
	req.SortBy([]string{"_id"})
	return req
}
