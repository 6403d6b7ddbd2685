package tags

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
)

// The node keeps the maxCachedTags most recently confirmed tags. It deletes the rest after every tagsPerTrim new tags.
const maxCachedTags, tagsPerTrim = 10_000, 1000

// A tagLimit limits the number of cached tags, the records under pulled.TagKey. Finding the oldest takes a scan of all
// of them, so it scans only once for a batch of new tags, and holds no lock meanwhile. It keeps no copy of the records,
// so other code may delete them.
type tagLimit struct {
	records     kv.Bucket
	keep, batch int
	added       atomic.Int64
}

// noteNewTag counts a new cached tag, and deletes the surplus after each batch. It also does so for the first tag after
// a start, because a node that restarts often might never complete a batch.
func (l *tagLimit) noteNewTag() error {
	earlier := l.added.Add(1) - 1
	if earlier%int64(l.batch) != 0 {
		return nil
	}
	surplus, err := l.surplus()
	if err != nil {
		return fmt.Errorf("listing tags: %w", err)
	}
	for tags := range slices.Chunk(surplus, l.batch) {
		if err := l.records.Update(func(tx kv.Txn) error { return deleteUnchanged(tx, tags) }); err != nil {
			return fmt.Errorf("deleting tags: %w", err)
		}
	}
	return nil
}

type datedTag struct {
	name    string
	checked time.Time
}

// surplus returns the cached tags to delete: all but the l.keep most recently confirmed.
func (l *tagLimit) surplus() (all []datedTag, err error) {
	err = l.records.View(func(tx kv.Txn) error {
		for name, b := range tx.Each(pulled.TagKey, "") {
			rec, _ := pulled.DecodeTagRecord(b) // a record without a legible time goes first
			all = append(all, datedTag{name, rec.Checked})
		}
		return tx.Err()
	})
	slices.SortFunc(all, func(a, b datedTag) int { return a.checked.Compare(b.checked) })
	return all[:max(len(all)-l.keep, 0)], err
}

// deleteUnchanged deletes the tags that have not been confirmed again since they were listed.
func deleteUnchanged(tx kv.Txn, tags []datedTag) error {
	for _, tag := range tags {
		isUnchanged := func(rec pulled.TagRecord) bool { return rec.Checked.Equal(tag.checked) }
		if err := pulled.DeleteTagIf(tx, tag.name, isUnchanged); err != nil {
			return err
		}
	}
	return nil
}
