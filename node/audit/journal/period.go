package journal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
)

// doubtRunning is for a range that begins after the known entries, when any container may have ended.
func doubtRunning(p *api.JournalPeriod) {
	p.Running, p.Possible = nil, append(p.Running, p.Possible...)
}

// Period describes f's time range for the containers that f selects, or returns nil if f has no range. live says that
// events are being recorded, so that nothing has happened since the last entry.
func (j *Journal) Period(ctx context.Context, f Filter, live bool) (*api.JournalPeriod, error) {
	v := j.view()
	if (f.Since.IsZero() && f.Until.IsZero()) || v.size == 0 || (!f.Until.IsZero() && f.Until.Before(f.Since)) {
		return nil, nil
	}
	w, err := f.compile(ctx, j)
	if err != nil {
		return nil, err
	}
	s, err := v.scanPeriod(ctx, f)
	if err == nil {
		err = s.readUpTo(ctx, v, v.size)
	}
	if err != nil {
		return nil, err
	}
	p := s.period()
	isOther := func(e api.JournalEntry) bool { return !w.matchesSubject(e.Event) }
	p.Running, p.Possible = slices.DeleteFunc(p.Running, isOther), slices.DeleteFunc(p.Possible, isOther)
	oldest, newest := v.times()
	if !f.Since.IsZero() && f.Since.Before(oldest) {
		p.Lacks = append(p.Lacks, fmt.Sprintf("journal %d has nothing before %s", j.Number(), formatUTC(oldest)))
	} else if v.removed > 0 && s.list == nil {
		p.Lacks = append(p.Lacks, "containers that started before "+formatUTC(oldest)+" may be missing")
	}
	if s.sawSealed && (s.list == nil || !s.confirmed) {
		p.Lacks = append(p.Lacks, "sealed days may show more containers and gaps")
	}
	if !live && newest.Before(s.until) {
		p.Lacks = append(p.Lacks, fmt.Sprintf("journal %d has nothing after %s", j.Number(), formatUTC(newest)))
	}
	if newest.Before(f.Since) && (!live || f.Since.After(j.cfg.Now())) {
		doubtRunning(&p)
	}
	return &p, nil
}

// Period describes f's time range as far as the copy can be read. See [Journal.Period].
func (c *Copy) Period(ctx context.Context, f Filter) (*api.JournalPeriod, error) {
	return c.j.Period(ctx, f, false)
}

func formatUTC(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }

// times returns the approximate times of the first and the last stored entries.
func (v *view) times() (oldest, newest time.Time) {
	for i := range v.segments {
		if s := &v.segments[i]; s.count() > 0 {
			from, to := s.times()
			if newest = time.UnixMilli(to); oldest.IsZero() {
				oldest = time.UnixMilli(from)
			}
		}
	}
	return oldest, newest
}

// listLookback is how far before a day without a list an earlier list is searched for.
const listLookback = 32 * daylist.Day

var dayBeginNeedle = []byte(`"action":"` + daylist.Begin + `"`)

// scanPeriod returns a scan that starts at the last daily list before f's range, or else at the first entry.
func (v *view) scanPeriod(ctx context.Context, f Filter) (*periodScan, error) {
	s := newPeriodScan(f.Since, f.Until)
	oldest, _ := v.times()
	s.done, s.pruned = s.until.Before(oldest), v.removed > 0
	since, until := f.span()
	for i := range v.segments {
		for k := range v.segments[i].count() {
			if v.segments[i].block(k).covers(since, until) {
				s.horizon = v.segments[i].first + uint64(k+1)*blockSize
			}
		}
	}
	midnight := f.Since.Truncate(daylist.Day)
	var err error
	if s.next, err = v.lastList(ctx, midnight, midnight); s.next == 0 && err == nil {
		s.next, err = v.lastList(ctx, midnight.Add(-listLookback), midnight)
	}
	return s, err
}

// lastList returns the number at which the last daily list between two times begins, or 0.
func (v *view) lastList(ctx context.Context, since, until time.Time) (number uint64, err error) {
	sealed, day := *v, api.JournalDay{}
	sealed.ciphers = nil
	err = sealed.walk(ctx, 0, since.UnixMilli(), until.UnixMilli(), func(n uint64, r record) error {
		if r.isSealed() && r.day() != day { // a list follows the end of another day, so nothing else needs decrypting
			day, r = r.day(), v.ciphers.decrypt(r)
		}
		isList := !r.isSealed() && bytes.Contains(r.leaf, dayBeginNeedle)
		if isList && (Filter{Since: since, Until: until}).includes(timeOfEntry(r.leaf)) {
			number = n
		}
		return nil
	})
	return number, err
}

// readUpTo adds the entries of v below number end that s still needs.
func (s *periodScan) readUpTo(ctx context.Context, v *view, end uint64) error {
	if s.isOver() || s.next >= end {
		return nil
	}
	err := v.walk(ctx, s.next, math.MinInt64, math.MaxInt64, func(n uint64, r record) error {
		if s.isOver() || n >= end {
			return errStopIteration
		}
		s.add(n, r)
		return nil
	})
	if errors.Is(err, errStopIteration) {
		return nil
	}
	return err
}
