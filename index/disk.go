package index

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/blevesearch/bleve/v2/index/scorch"
	"github.com/blevesearch/bleve/v2/index/scorch/mergeplan"
)

// DiskUsage returns the size of the index's files in bytes. Recent updates may not be written yet, and segments that
// are being merged count twice.
func (index *Index) DiskUsage() (int64, error) {
	if index.dir == "" {
		return 0, nil
	}
	index.mu.RLock()
	defer index.mu.RUnlock()
	files, err := os.ReadDir(filepath.Join(index.dir, "store"))
	if err != nil {
		return 0, fmt.Errorf("measuring index: %w", err)
	}
	var size int64
	for _, file := range files {
		if info, err := file.Info(); err == nil {
			size += info.Size()
		} else if !errors.Is(err, fs.ErrNotExist) { // a merge may have removed it
			return 0, fmt.Errorf("measuring index: %w", err)
		}
	}
	return size, nil
}

// maxDeleted is the fraction of deleted documents up to which rewriting the index is not worth its cost.
const maxDeleted = 1.0 / 16

// Compact frees the disk space of forgotten and replaced documents, if they are more than a sixteenth of the index.
// Bleve alone frees it only when the index grows. Searches and updates continue meanwhile, and the old files are
// removed in the background.
func (index *Index) Compact(ctx context.Context) error {
	index.compactMu.Lock()
	defer index.compactMu.Unlock()
	if err := index.compact(ctx); err != nil {
		return fmt.Errorf("compacting index: %w", err)
	}
	return nil
}

func (index *Index) compact(ctx context.Context) error {
	if deleted, err := index.deletedFraction(); err != nil || deleted <= maxDeleted || index.dir == "" {
		return err
	}
	engine, err := index.prepareMerge()
	if err != nil {
		return err
	}
	// With these options, the planner rewrites each segment that has deleted documents, and no other.
	plan := mergeplan.SingleSegmentMergePlanOptions
	plan.SegmentsPerMergeTask = 1
	plan.CalcBudget = func(int64, int64, *mergeplan.MergePlanOptions) int { return 0 }

	// On a full disk, ForceMerge ignores ctx and retries until the index is closed.
	done := make(chan error, 1)
	go func() { done <- engine.ForceMerge(ctx, &plan) }()
	select {
	case err = <-done:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return err
	}
	index.mu.RLock()
	defer index.mu.RUnlock()
	return index.flush() // Bleve removes unused files only after a write
}

func (index *Index) deletedFraction() (float64, error) {
	var all, live int64
	err := index.view(func(r *reader) error {
		for _, s := range r.segments {
			all += s.FullSize()
			live += s.LiveSize()
		}
		return nil
	})
	return float64(all-live) / float64(max(all, 1)), err
}

// prepareMerge ensures that there are two segments on disk, as Bleve's planner does nothing with fewer. It makes the
// second one by writing a log cursor again.
func (index *Index) prepareMerge() (*scorch.Scorch, error) {
	index.applyMu.Lock()
	defer index.applyMu.Unlock()
	index.mu.RLock()
	defer index.mu.RUnlock()
	c := newChangeSet()
	for author, cursor := range index.logs {
		c.cursors[author] = cursor
		break
	}
	if err := index.write(c); err != nil {
		return nil, err
	}
	engine, err := index.idx.Advanced()
	if err != nil {
		return nil, err
	}
	return engine.(*scorch.Scorch), index.flush() // create always makes a scorch index
}
