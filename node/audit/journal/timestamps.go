package journal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/dated"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/daylist"
	"github.com/dockchains/dockchain/reputation/runs"
)

// timestampsFile names the file of the journal's third-party timestamps, one dated.Proof per line. Each certificate is
// stored only in the first line that needs it.
const timestampsFile = "dated"

// Unsigned returns the unsigned checkpoint over the first size entries, which is what timestamps cover.
func (j *Journal) Unsigned(size uint64) (ledger.Checkpoint, error) {
	root, err := j.view().root(size)
	if err != nil || size == 0 {
		return ledger.Checkpoint{}, cmp.Or(err, ErrNoEntry)
	}
	return ledger.Checkpoint{Origin: j.Origin(), Size: size, Root: root}, nil
}

// stamps returns the timestamps saved in timestampsFile.
func (j *Journal) stamps() (all []dated.Proof, err error) {
	b, err := os.ReadFile(filepath.Join(j.dir(), timestampsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(b)) {
		some, _ := dated.ParseProofs(line) // skip lines torn by a crash; those stamps were requested again
		all = append(all, some...)
	}
	return all, err
}

// AddDate durably stores s as a timestamp of the given checkpoint.
func (j *Journal) AddDate(of ledger.Checkpoint, s dated.Stamp) error {
	j.stampMu.Lock()
	defer j.stampMu.Unlock()
	all, err := j.stamps()
	if err != nil {
		return fmt.Errorf("reading the dates of the journal: %w", err)
	}
	if slices.ContainsFunc(all, func(p dated.Proof) bool { return slices.EqualFunc(p.Stamp.Certificates, s.Certificates, bytes.Equal) }) {
		s.Certificates = nil
	}
	f, err := os.OpenFile(filepath.Join(j.dir(), timestampsFile), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("saving a date of the journal: %w", err)
	}
	_, err = f.WriteString("\n" + dated.Proof{Checkpoint: of, Stamp: s}.Line())
	if err = errors.Join(err, f.Sync(), f.Close(), durable.SyncDir(j.dir())); err != nil {
		return fmt.Errorf("saving a date of the journal: %w", err)
	}
	return nil
}

// lateAfter is how long a journal entry may wait for its first timestamp from a timestamp service. An entry that
// waited longer is reported as late.
const lateAfter = 24 * time.Hour

// Dates verifies the third-party timestamps on the journal's checkpoints, and returns by when the entries provably
// existed. Timestamp authorities keep no state, so the root user can rewrite the journal and have it timestamped
// again, but cannot backdate it.
func (j *Journal) Dates(ctx context.Context, c dated.Checker, now time.Time) (d api.JournalDates, err error) {
	all, err := j.stamps()
	if err != nil {
		return d, fmt.Errorf("reading the dates of the journal: %w", err)
	}
	var first []api.JournalDated
	var chains [][][]byte // certificate chains from earlier stamps
	for _, p := range all {
		if len(p.Stamp.Certificates) > 0 {
			chains = append(chains, p.Stamp.Certificates)
		}
		here, gone := j.Unsigned(p.Checkpoint.Size)
		if p.Checkpoint.Size <= j.view().removed || ctx.Err() != nil {
			continue // the stamped entries were pruned
		}
		p.Stamp.Certificates = slices.Concat(chains[max(0, len(chains)-16):]...)
		one := api.JournalDated{To: p.Checkpoint.Size - 1}
		if one.Before, one.By, err = c.Check(p.Stamp, p.Checkpoint.Text()); err == nil {
			err = dated.CheckClock(p.Stamp.Kind, one.Before, now)
		}
		switch {
		case err != nil && !slices.Contains(d.NotDated, err.Error()) && len(d.NotDated) < 8:
			d.NotDated = append(d.NotDated, err.Error())
		case err != nil:
		case gone == nil && here == p.Checkpoint:
			first = append(first, one)
		case d.Changed == nil || one.To > d.Changed.To:
			d.Changed = &one
		}
	}
	first = firstDates(first, j.view().removed)
	for _, one := range first {
		if d.Changed != nil && one.To < d.Changed.To && !one.Before.After(d.Changed.Before) {
			d.Changed.From = one.To + 1
		}
		if n := len(d.Days) - 1; n >= 0 && d.Days[n].Before.Truncate(24*time.Hour).Equal(one.Before.Truncate(24*time.Hour)) {
			one.From, d.Days = d.Days[n].From, d.Days[:n]
		}
		d.Days = append(d.Days, one)
	}
	d.Late, err = j.lateRanges(ctx, first)
	return d, err
}

// firstDates splits the journal's entries, starting at number from, into consecutive ranges, each with the earliest
// timestamp that covers it. all holds one element per timestamp, and is sorted in place.
func firstDates(all []api.JournalDated, from uint64) (first []api.JournalDated) {
	slices.SortFunc(all, func(a, b api.JournalDated) int { return cmp.Or(a.Before.Compare(b.Before), cmp.Compare(b.To, a.To)) })
	for _, one := range all {
		if one.To >= from {
			one.From, from = from, one.To+1
			first = append(first, one)
		}
	}
	return first
}

func (j *Journal) lateRanges(ctx context.Context, first []api.JournalDated) (late []api.JournalDated, err error) {
	if len(first) == 0 {
		return nil, ctx.Err()
	}
	err = j.Read(ctx, first[0].From, func(n uint64, e runs.Event) error {
		for len(first) > 0 && n > first[0].To {
			first = first[1:]
		}
		switch last := len(late) - 1; {
		case len(first) == 0:
			return errStopIteration
		case first[0].Before.Sub(e.At) <= lateAfter:
		case daylist.Has(&e): // a node that was off writes them afterwards
		case last >= 0 && late[last].To == n-1 && late[last].Before.Equal(first[0].Before):
			late[last].To = n
		default:
			late = append(late, api.JournalDated{From: n, To: n, Before: first[0].Before, By: first[0].By})
		}
		return nil
	})
	if errors.Is(err, errStopIteration) {
		err = nil
	}
	return late, err
}
