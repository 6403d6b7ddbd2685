package transfers

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

const (
	defaultDays = 30
	// maxRows limits the rows that a statistics query returns.
	maxRows = 50_000
)

// requestedDays validates the request's date range, and returns its first and last day with defaults applied.
func requestedDays(r api.FiguresRequest, now time.Time) (from, to string, err error) {
	last := now.UTC()
	if r.To != "" {
		if last, err = time.Parse(time.DateOnly, r.To); err != nil {
			return "", "", fmt.Errorf("%w: %.40q is not a day such as 2026-12-21", api.ErrBadRequest, r.To)
		}
	}
	first := last.AddDate(0, 0, 1-defaultDays)
	if r.From != "" {
		if first, err = time.Parse(time.DateOnly, r.From); err != nil {
			return "", "", fmt.Errorf("%w: %.40q is not a day such as 2026-12-21", api.ErrBadRequest, r.From)
		}
	}
	if from, to = dayOf(first), dayOf(last); from > to {
		return "", "", fmt.Errorf("%w: the first day, %s, is after the last, %s", api.ErrBadRequest, from, to)
	}
	return from, to, nil
}

// Savings returns pull statistics per registry, sorted by newest day, then by most pulls.
func (b *Savings) Savings(_ context.Context, r api.FiguresRequest) ([]api.RegistryFigures, error) {
	from, to, err := requestedDays(r, b.now())
	if err != nil {
		return nil, err
	}
	sums := map[statsKey]api.PullFigures{}
	err = b.each(from, to, func(at statsKey, f api.PullFigures) error {
		if !r.Daily {
			at.day = ""
		}
		sum, there := sums[at]
		if !there && len(sums) == maxRows {
			return fmt.Errorf("%w: more than %d rows: ask for fewer days", api.ErrBadRequest, maxRows)
		}
		sum.Add(f)
		sums[at] = sum
		return nil
	})
	if err != nil {
		return nil, err
	}
	return sortedRows(sums), nil
}

// Today returns today's pull statistics, summed over all registries.
func (b *Savings) Today() (sum api.PullFigures, err error) {
	day := dayOf(b.now())
	err = b.each(day, day, func(_ statsKey, f api.PullFigures) error {
		sum.Add(f)
		return nil
	})
	return sum, err
}

// each calls fn for the statistics in an inclusive date range. A key can occur twice, with saved and with unsaved
// counts.
func (b *Savings) each(from, to string, fn func(statsKey, api.PullFigures) error) error {
	b.flushMu.Lock()
	defer b.flushMu.Unlock()
	err := b.bucket.View(func(tx kv.Txn) error {
		for key, value := range tx.Each(dayKey, from) {
			at, err := decodeStatsKey(key)
			if err == nil && at.day > to {
				break
			}
			f, ferr := decodeStats(value)
			if err != nil || ferr != nil {
				b.log.Warn("cannot read a day's pull statistics", "key", key)
				continue
			}
			if err := fn(at, f); err != nil {
				return err
			}
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	for at, f := range b.copyPending() {
		if at.day >= from && at.day <= to {
			if err := fn(at, f); err != nil {
				return err
			}
		}
	}
	return nil
}
