package main

import (
	"cmp"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// notePeriod prints on stderr what the entries of a period do not show. Each line begins with prefix.
func notePeriod(u *ui, prefix string, p *api.JournalPeriod) {
	if p == nil {
		return
	}
	for _, e := range p.Running {
		u.note("%salready running: %s", prefix, describeContainer(e))
	}
	for _, e := range p.Possible {
		u.note("%smay have run: %s", prefix, describeContainer(e))
	}
	noteGaps(u, prefix, p.Gaps)
	for _, text := range p.Lacks {
		u.note("%s%s", prefix, oneLine(text))
	}
}

func describeContainer(e api.JournalEntry) string {
	text := cmp.Or(e.Name, shorten(e.ID, 12)) + ", image " + orDash(e.Image)
	if digest := cmp.Or(e.Digest, e.Config); digest != "" {
		text += " (" + digest + ")"
	}
	return oneLine(text)
}

func noteGaps(u *ui, prefix string, gaps []api.JournalEntry) {
	for _, e := range gaps {
		until := formatTimestamp(e.At)
		if e.Action != "gap" { // the end of a day within the gap
			until += " or later"
		}
		u.note("%sgap from %s to %s: %s", prefix, formatTimestamp(*cmp.Or(e.Since, &e.At)), until, oneLine(e.Why))
	}
}

// noteProvedPeriod prints on stderr whether a proof shows everything that was recorded in its period.
func noteProvedPeriod(u *ui, proof api.ProvedStretch) {
	p := proof.Period
	if !p.Since.IsZero() {
		period, verdict := "from "+p.Since.UTC().Format(time.RFC3339), "something may be missing"
		if !p.Until.IsZero() {
			period += " to " + p.Until.UTC().Format(time.RFC3339)
		}
		if p.Complete {
			verdict = "complete as recorded"
		}
		u.note("%s: %s", period, verdict)
	}
	notePeriod(u, "", &p.JournalPeriod)
	noteWholeDays(u, p.Since, p.Until)
}

// noteWholeDays says how to ask for whole UTC days, if a period of about a day or more does not consist of them. Dates
// on the command line are local, so that is the usual case outside UTC.
func noteWholeDays(u *ui, since, until time.Time) {
	const day = 24 * time.Hour
	isWhole := since.Truncate(day).Equal(since) && until.Truncate(day).Equal(until)
	if isWhole || since.IsZero() || until.Sub(since) < day-time.Hour {
		return
	}
	zone := u.now().Location()
	date := func(t time.Time) string { // as the user typed it, or else the nearest one
		if local := t.In(zone); local.Format(time.TimeOnly) == "00:00:00" {
			return local.Format(time.DateOnly)
		}
		return t.Round(day).UTC().Format(time.DateOnly)
	}
	u.note("only whole UTC days can be complete; to prove those: TZ=UTC dockchain journal prove --since %s --until %s",
		date(since), date(until))
}

// noteCut says that a list has more than the number of entries that it shows.
func noteCut(u *ui, number int) {
	u.note("the list is cut to the last %s; raise -n, or give --since and --until without it",
		formatEntryCount(uint64(number)))
}
