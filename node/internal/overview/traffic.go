package overview

import (
	"time"

	"github.com/dockchains/dockchain/node/internal/transfers"
)

const numHours, numDays = 24, 30

// emptyPeriods returns the hours and days up to and including those of end.
func emptyPeriods(end time.Time) (hours, days []PeriodBytes) {
	periods := func(n int, length time.Duration) []PeriodBytes {
		all := make([]PeriodBytes, n)
		for i := range all {
			all[i].Start = end.UTC().Truncate(length).Add(time.Duration(i+1-n) * length)
		}
		return all
	}
	return periods(numHours, time.Hour), periods(numDays, 24*time.Hour)
}

func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// sumByDay returns the sum of the rows for each of days.
func sumByDay(days []PeriodBytes, rows []transfers.RegistryFigures) []transfers.PullFigures {
	sums := make([]transfers.PullFigures, len(days))
	for i := range days {
		day := dayOf(days[i].Start)
		for _, row := range rows {
			if row.Day == day {
				sums[i].Add(row.PullFigures)
			}
		}
	}
	return sums
}

// fillPeriods sets the bytes of consecutive periods from one node's statistics.
//
// The disk gets the saved bytes that no peer sent. PullFigures.FromDisk would not add up: it includes layers that a
// peer sent before the client asked, and leaves out clients that join a download.
func fillPeriods(periods []PeriodBytes, figures []transfers.PullFigures) {
	var unserved int64 // received from peers, and not yet sent to a client
	for i, f := range figures {
		unserved += f.FromPeers
		served := min(unserved, f.Saved)
		unserved -= served
		periods[i].FromDisk, periods[i].FromPeers, periods[i].FromUpstream = f.Saved-served, f.FromPeers, f.FromUpstream
	}
}

func addPeriods(sums, more []PeriodBytes) {
	for i, p := range more {
		sums[i].FromDisk += p.FromDisk
		sums[i].FromPeers += p.FromPeers
		sums[i].FromUpstream += p.FromUpstream
	}
}
