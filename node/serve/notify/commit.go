package notify

import (
	"fmt"

	"github.com/dockchains/dockchain/internal/kv"
)

// job holds the registry events that one caller of commit is waiting to have written to the database.
type job struct {
	items []item
	odds  []Odd
	err   error
}

// maxGroup is the maximum number of concurrent commit calls whose registry events are written to the database
// together.
const maxGroup = 1024

// commit writes j and returns once it is durable. Concurrent calls share a write.
func (s *Service) commit(j *job) error {
	if err := s.commits.Commit(j); err != nil {
		return err
	}
	return j.err
}

// write saves the buffered pulls to the database, followed by the events of each job in group. It sets each job's err.
// Events written before a failure remain, and are deduplicated on retry.
func (s *Service) write(group []*job) {
	s.mu.Lock()
	pulls := s.pulls.drain()
	s.mu.Unlock()

	early := &job{items: pulls}
	queue := append([]*job{early}, group...)
	var failed error
	w := writer{s: s, jobs: queue}
	for failed == nil && !w.done() {
		failed = w.transaction()
	}
	if failed == nil {
		s.wakeEndpoints()
		return
	}
	if w.job == 0 {
		s.requeuePulls(pulls[w.item:])
	}
	for _, j := range queue[w.job:] {
		j.err = fmt.Errorf("counting events: %w", failed)
	}
	if w.job == 0 && len(group) > 0 && len(group[0].items)+len(group[0].odds) == 0 {
		group[0].err = early.err
	}
}

// writer saves the registry events of several commit calls to the database, using as many transactions as needed.
type writer struct {
	s         *Service
	jobs      []*job
	job, item int // position of the next event to write: an index into jobs, and an index within that job
}

func (w *writer) done() bool {
	for w.job < len(w.jobs) && w.item == len(w.jobs[w.job].items)+len(w.jobs[w.job].odds) {
		w.job, w.item = w.job+1, 0
	}
	return w.job == len(w.jobs)
}

// transaction writes as many of the remaining events as fit into one transaction.
func (w *writer) transaction() error {
	next := *w
	var b *batch
	err := w.s.bucket.Update(func(tx kv.Txn) (err error) {
		if b, err = w.s.newBatch(tx); err != nil {
			return err
		}
		for !next.done() && b.size < flushBytes {
			j := next.jobs[next.job]
			if i := next.item; i < len(j.items) {
				err = b.add(j.items[i])
			} else {
				err = b.addOdd(j.odds[i-len(j.items)], w.s.cfg.Now())
			}
			if err != nil {
				return err
			}
			next.item++
		}
		return b.finish()
	})
	if err != nil {
		return err
	}
	w.job, w.item = next.job, next.item
	w.s.counts.duplicates.Add(int64(b.duplicates))
	w.s.counts.odd.Add(int64(b.odds))
	return nil
}
