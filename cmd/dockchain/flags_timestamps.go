package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// addTimestamps adds a status row for each failing timestamp service, or for every service if all is true.
func addTimestamps(add func(name, value string), s api.Status, now time.Time, all bool) {
	for _, service := range s.Timestamps {
		if text, isBad := diagnosis.OfTimestamps(service, now); isBad || all {
			add("dates", text)
		}
	}
}

// withDates adds a BEFORE column to v, a table of log entries. It shows the time before which each entry provably
// existed. The column is omitted if no entry has a timestamp or is waiting for one.
func withDates(v view, entries []api.LogEntry) view {
	if !slices.ContainsFunc(entries, func(e api.LogEntry) bool { return e.Dated != nil || e.DatePending }) {
		return v
	}
	v.header = slices.Insert(v.header, 1, "BEFORE")
	for i, e := range entries {
		before := "-"
		if e.Dated != nil {
			before = e.Dated.Before.Add(time.Minute - 1).UTC().Format("2006-01-02 15:04 UTC") // rounded up
		} else if e.DatePending {
			before = "pending"
		}
		v.rows[i] = slices.Insert(v.rows[i], 1, before)
	}
	return v
}

func dateLines(dates []api.Date, wrong []string) (lines []string) {
	for _, d := range dates {
		lines = append(lines, d.String())
	}
	return append(lines, wrong...)
}

// maxShownRanges is how many of the most recent timestamped entry ranges "journal verify" prints.
const maxShownRanges = 10

func journalDateLines(d *api.JournalDates) (lines []string) {
	if d == nil {
		return nil
	}
	for _, part := range []struct {
		all    []api.JournalDated
		format string
	}{
		{d.Days, "%s existed before %s, by %s"},
		{d.Late, "%s: dated more than a day after the time that they claim, first before %s, by %s"},
	} {
		if more := len(part.all) - maxShownRanges; more > 0 {
			lines, part.all = append(lines, fmt.Sprintf("(-o json has %d earlier lines of the next kind)", more)), part.all[more:]
		}
		for _, one := range part.all {
			lines = append(lines, fmt.Sprintf(part.format, formatRange(one), one.Before.UTC().Format(time.DateTime)+" UTC", one.By))
		}
	}
	return append(lines, d.NotDated...)
}

func formatRange(d api.JournalDated) string {
	if d.From == d.To {
		return fmt.Sprint("entry ", d.From)
	}
	return fmt.Sprintf("entries %d to %d", d.From, d.To)
}
