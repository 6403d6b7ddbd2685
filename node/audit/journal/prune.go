package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dockchains/dockchain/reputation/runs"
)

// Tidy prunes entries and earlier journals that exceed the retention limits. Append also prunes entries.
func (j *Journal) Tidy() error {
	j.writer <- struct{}{}
	defer func() { <-j.writer }()
	if j.closed {
		return ErrClosed
	}
	return errors.Join(j.prune(), j.pruneFormer())
}

// pruneFormer deletes earlier journals that are older than the retention period.
func (j *Journal) pruneFormer() error {
	dirs, err := os.ReadDir(j.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, d := range dirs {
		number, bad := ParseNumber(d.Name())
		info, gone := d.Info()
		if bad != nil || gone != nil || number == j.number || j.cfg.Certain().Sub(info.ModTime()) < j.cfg.Keep {
			continue
		}
		err = errors.Join(err, os.RemoveAll(filepath.Join(j.cfg.Dir, d.Name())))
	}
	return err
}

// prune deletes the segments that exceed the limits, after appending an entry that records the removal.
func (j *Journal) prune() error {
	n, why := j.prunable()
	if n == 0 {
		return nil
	}
	before := j.segments[n].first
	first, _ := j.segments[0].times()
	_, last := j.segments[n-1].times()
	e := j.selfEvent(Removed, before, fmt.Sprintf("entries before number %d, until %s, %s", before, time.UnixMilli(last).UTC().Format(time.RFC3339), why))
	since := time.UnixMilli(first).UTC()
	e.Since = &since
	records, err := encodeRecords([]runs.Event{e})
	if err != nil {
		return err
	}
	if err := j.write(records); err != nil {
		return err
	}
	r := removal{Before: before}
	v := j.view()
	for _, p := range j.neededHashes(before) {
		if h, err := v.hash(p); err == nil { // fails if entries were deleted by hand, which breaks proofs anyway
			r.Pieces = append(r.Pieces, prunedHash{p, h})
		}
	}
	return j.dropSegments(n, r)
}

// dropSegments deletes the first n segments, after saving r, which holds the tree hashes still needed from them.
func (j *Journal) dropSegments(n int, r removal) error {
	if err := r.write(j.dir()); err != nil {
		return err
	}
	gone := j.segments[:n]
	j.mu.Lock()
	j.removed = r
	j.setPrunedHashes()
	j.segments = slices.Clone(j.segments[n:])
	j.mu.Unlock()
	for _, s := range gone {
		if err := removeSegment(j.dir(), s.first); err != nil {
			return err
		}
	}
	return nil
}

// neededHashes returns the Merkle subtrees whose hashes must be kept when the oldest entries are pruned. before is the
// number of the first entry that remains. The hashes are needed to compute future roots, and to prove consistency with
// the checkpoint that each witness last cosigned.
func (j *Journal) neededHashes(before uint64) []treePos {
	out := coveringSubtrees(0, before)
	for _, c := range j.Cosigned() {
		if c.Size < before {
			out = append(append(out, coveringSubtrees(0, c.Size)...), coveringSubtrees(c.Size, before)...)
		}
	}
	return out
}

// prunable returns how many of the oldest segments exceed the limits, and the reason.
func (j *Journal) prunable() (n int, why string) {
	total := int64(0)
	for _, s := range j.segments {
		total += s.end
	}
	certain := j.cfg.Certain()
	old, newest := certain.Add(-j.cfg.Keep).UnixMilli(), int64(math.MinInt64)
	for n < len(j.segments)-1 {
		s := &j.segments[n]
		newest = max(newest, s.writtenUntil(certain.UnixMilli())) // a later segment is never older, whatever the clock said
		switch {
		case total > j.cfg.Size:
			why = fmt.Sprintf("were removed to keep the journal at %d bytes", j.cfg.Size)
		case newest < old:
			if why == "" {
				why = fmt.Sprintf("were removed because they were older than %d days", int(j.cfg.Keep.Hours()/24))
			}
		default:
			return n, why
		}
		total -= s.end
		n++
	}
	return n, why
}

// writtenUntil estimates when s was last written, in Unix milliseconds. It ignores times after now, which came from a
// fast clock, and returns now if no others exist.
func (s *segment) writtenUntil(now int64) int64 {
	last := int64(math.MinInt64)
	for k := range s.count() {
		for _, at := range []int64{s.block(k).oldest, s.block(k).newest} {
			if at <= now {
				last = max(last, at)
			}
		}
	}
	if last == math.MinInt64 {
		return now
	}
	return last
}

func removeSegment(dir string, first uint64) error {
	name := filepath.Join(dir, segmentName(first))
	if err := removeIfExists(name + entriesExt); err != nil {
		return err
	}
	return removeIfExists(name + blocksExt)
}

// bytes returns the total size of the segment files.
func (v *view) bytes() (total int64) {
	for _, s := range v.segments {
		total += s.end
	}
	return total
}
