package journal

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/reputation/runs"
)

// batch holds the records of one queued Append call.
type batch struct {
	records []record
	done    chan struct{}
	err     error // result of the write; valid once done is closed
}

// Append durably appends events in order. Concurrent calls are batched into one write. After an error, such as a full
// disk, none of the events is stored, unless the batch needed several writes; then a prefix may be.
func (j *Journal) Append(ctx context.Context, events []runs.Event) error {
	if len(events) == 0 {
		return nil
	}
	records, err := encodeRecords(events)
	if err != nil {
		return fmt.Errorf("writing to the journal: %w", err)
	}
	b := &batch{records: records, done: make(chan struct{})}
	j.queueMu.Lock()
	j.queue = append(j.queue, b)
	j.queueMu.Unlock()
	select {
	case <-b.done:
	case j.writer <- struct{}{}:
		j.writeQueue()
		<-j.writer
	case <-ctx.Done():
		if j.dequeue(b) {
			return ctx.Err()
		}
	}
	<-b.done
	if b.err != nil {
		return fmt.Errorf("writing to the journal: %w", b.err)
	}
	return nil
}

// dequeue removes b from the queue and reports whether it was still queued.
func (j *Journal) dequeue(b *batch) bool {
	j.queueMu.Lock()
	defer j.queueMu.Unlock()
	i := slices.Index(j.queue, b)
	if i < 0 {
		return false
	}
	j.queue = slices.Delete(j.queue, i, i+1)
	return true
}

// writeQueue writes the entries of all waiting Append calls to disk. The caller holds the write lock, j.writer.
func (j *Journal) writeQueue() {
	j.queueMu.Lock()
	queue := j.queue
	j.queue = nil
	j.queueMu.Unlock()
	if len(queue) == 0 {
		return
	}
	var all []record
	for _, b := range queue {
		all = append(all, b.records...)
	}
	err := j.write(all)
	for _, b := range queue {
		b.err = err
		close(b.done)
	}
	if err == nil {
		if err := j.prune(); err != nil {
			j.cfg.Log.Warn("cannot remove old entries of the journal", "err", err)
		}
	}
}

// write appends records, creating the journal and new segment files as needed. The caller holds j.writer.
func (j *Journal) write(records []record) error {
	if j.closed {
		return ErrClosed
	}
	if err := j.cfg.MaySign(); err != nil {
		return err
	}
	if j.number == 0 {
		first, err := j.create()
		if err != nil {
			return fmt.Errorf("creating the journal: %w", err)
		}
		records = append(first, records...)
	}
	for len(records) > 0 {
		last, err := j.activeSegment()
		if err != nil {
			return err
		}
		n := len(records)
		if j.isFull(last) { // a new segment must start at a multiple of 256
			n = min(n, blockSize-len(last.tail))
		}
		if err := j.writeRecords(last, records[:min(n, maxWrite)]); err != nil {
			return err
		}
		records = records[min(n, maxWrite):]
	}
	return nil
}

// maxWrite is the maximum number of records in one disk write.
const maxWrite = 1 << 15

// writeRecords writes and syncs records at the end of the last segment.
func (j *Journal) writeRecords(last *segment, records []record) error {
	size := 0
	for _, r := range records {
		size += r.size()
	}
	b := make([]byte, 0, size)
	for i, r := range records {
		r.startsBatch = i == 0
		b = r.appendTo(b)
	}
	if j.dirty {
		if err := j.file.Truncate(last.end); err != nil {
			return err
		}
	}
	j.dirty = true
	_, err := j.file.WriteAt(b, last.end)
	if err == nil {
		err = j.file.Sync()
	}
	if err != nil {
		if j.file.Truncate(last.end) == nil {
			j.dirty = false
		}
		err = errors.Join(err, j.file.Close())
		j.file = nil
		return err
	}
	j.dirty = false
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, r := range records {
		last.add(r)
		if r.gap {
			j.gaps++
		}
	}
	close(j.grown)
	j.grown = make(chan struct{})
	return nil
}

// isFull reports whether the segment file s is large or old enough that a new file should be started, once the current
// block of 256 entries is complete.
func (j *Journal) isFull(s *segment) bool {
	if s.next() == s.first {
		return false
	}
	from, to := s.times()
	return s.end >= min(maxSegment, j.cfg.Size/8) || to-from > min(segmentAge, j.cfg.Keep/8).Milliseconds()
}

// activeSegment returns the segment to append to, with j.file open. It starts a new segment if the last one is full.
func (j *Journal) activeSegment() (*segment, error) {
	if len(j.segments) > 0 {
		last := &j.segments[len(j.segments)-1]
		if len(last.tail) > 0 || !j.isFull(last) {
			return last, j.openFile(last.first)
		}
		if err := last.writeBlocks(j.dir()); err != nil {
			return nil, err
		}
	}
	if j.file != nil {
		if err := j.file.Close(); err != nil {
			return nil, err
		}
		j.file = nil
	}
	next := segment{first: j.size()}
	if err := j.openFile(next.first); err != nil {
		return nil, err
	}
	if err := durable.SyncDir(j.dir()); err != nil {
		return nil, err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.segments = append(slices.Clone(j.segments), next)
	return &j.segments[len(j.segments)-1], nil
}

func (j *Journal) openFile(first uint64) (err error) {
	if j.file == nil {
		j.file, err = os.OpenFile(filepath.Join(j.dir(), segmentName(first)+entriesExt), os.O_RDWR|os.O_CREATE, 0o600)
	}
	return err
}
