package journal

import (
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation/runs"
)

// Last returns the last limit entries that match f and have numbers below before (0 means no bound), oldest first. It
// reads backwards and stops as soon as it has enough.
func (j *Journal) Last(ctx context.Context, f Filter, before uint64, limit int) ([]api.JournalEntry, error) {
	v := j.view()
	w, err := f.compile(ctx, j)
	if err != nil {
		return nil, err
	}
	q := query{matcher: w, before: before, limit: limit}
	q.ciphers = v.ciphers
	if before == 0 {
		q.before = math.MaxUint64
	}
	for i := len(v.segments) - 1; i >= 0 && len(q.found) < limit; i-- {
		if err := q.segment(ctx, v, &v.segments[i]); err != nil && !isGone(err) {
			return nil, err
		}
	}
	slices.Reverse(q.found)
	return q.found, nil
}

// query is the state of a backward search by Last. found is ordered newest first.
type query struct {
	matcher
	before uint64
	limit  int
	found  []api.JournalEntry
	buf    []byte
	ciphers
}

func (q *query) segment(ctx context.Context, v *view, s *segment) error {
	if s.first >= q.before {
		return nil
	}
	file, err := v.open(s)
	if err != nil {
		return err
	}
	defer file.Close()
	since, until := q.span()
	for k := s.count() - 1; k >= 0 && len(q.found) < q.limit; k-- {
		first := s.first + uint64(k)*blockSize
		if first >= q.before || !s.block(k).covers(since, until) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := q.block(file, s, k, first); err != nil {
			return err
		}
	}
	return nil
}

func (q *query) block(file *os.File, s *segment, k int, first uint64) (err error) {
	if q.buf, err = s.read(file, k, q.buf); err != nil || (len(q.ciphers) == 0 && !q.mayMatch(q.buf)) {
		return err
	}
	var here []api.JournalEntry
	err = eachRecord(q.buf, first, func(n uint64, r record) error {
		if r = q.decrypt(r); n >= q.before || r.isSealed() || !q.mayMatch(r.leaf) {
			return nil
		}
		if e, err := DecodeEntry(r.leaf); err == nil && r.isIntact() && q.matches(e) {
			here = append(here, api.JournalEntry{Number: n, Event: e})
		}
		return nil
	})
	slices.Reverse(here)
	q.found = append(q.found, here[:min(len(here), q.limit-len(q.found))]...)
	return err
}

// errStopIteration stops an iteration over entries early.
var errStopIteration = errors.New("enough")

// After returns up to limit entries that match f, starting at number from, and the number to continue from. If there
// are none yet, it blocks for up to wait.
func (j *Journal) After(ctx context.Context, f Filter, from uint64, limit int, wait time.Duration) (found []api.JournalEntry, next uint64, err error) {
	end := time.NewTimer(wait)
	defer end.Stop()
	for {
		grown := j.Grown()
		v := j.view()
		w, err := f.compile(ctx, j)
		if err != nil {
			return nil, from, err
		}
		since, until := f.span()
		err = v.read(ctx, from, since, until, func(n uint64, e runs.Event) error {
			from = n + 1
			if w.matches(e) {
				found = append(found, api.JournalEntry{Number: n, Event: e})
			}
			if len(found) == limit {
				return errStopIteration
			}
			return nil
		})
		if err == nil {
			from = max(from, v.size)
		}
		if len(found) > 0 || err != nil {
			if errors.Is(err, errStopIteration) {
				err = nil
			}
			return found, from, err
		}
		select {
		case <-ctx.Done():
			return nil, from, ctx.Err()
		case <-end.C:
			return nil, from, nil
		case <-grown:
		}
	}
}
