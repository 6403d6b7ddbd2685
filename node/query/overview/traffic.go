package overview

import (
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const numHours, numDays = 24, 30

// emptyPeriods returns the hours and days up to and including those of end.
func emptyPeriods(end time.Time) (hours, days []api.PeriodBytes) {
	periods := func(n int, length time.Duration) []api.PeriodBytes {
		all := make([]api.PeriodBytes, n)
		for i := range all {
			all[i].Start = end.UTC().Truncate(length).Add(time.Duration(i+1-n) * length)
		}
		return all
	}
	return periods(numHours, time.Hour), periods(numDays, 24*time.Hour)
}

func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// sumByDay returns the sum of the rows for each of days. hourly begins with the first day, and adds only the
// prefetched bytes, because the days that earlier versions stored have no hours.
func sumByDay(
	days []api.PeriodBytes, rows []api.RegistryFigures, hourly []transfers.HourFigures,
) []transfers.HourFigures {
	sums := make([]transfers.HourFigures, len(days))
	for i := range days {
		day := dayOf(days[i].Start)
		for _, row := range rows {
			if row.Day == day {
				sums[i].PullFigures.Add(row.PullFigures)
			}
		}
	}
	for i, f := range hourly {
		sums[i/24].Prefetched += f.Prefetched
	}
	return sums
}

// fillPeriods sets the bytes of consecutive periods from one node's statistics.
//
// The disk gets the saved bytes that no peer sent. PullFigures.FromDisk would not add up: it includes layers that a
// peer sent before the client asked, and leaves out clients that join a download. Bytes that were prefetched from
// peers count only when a client gets them, from the disk.
func fillPeriods(periods []api.PeriodBytes, figures []transfers.HourFigures) {
	var unserved int64 // received from peers, and not yet sent to a client
	for i, f := range figures {
		f.FromPeers = max(f.FromPeers-f.Prefetched, 0)
		unserved += f.FromPeers
		served := min(unserved, f.Saved)
		unserved -= served
		periods[i].FromDisk, periods[i].FromPeers, periods[i].FromUpstream = f.Saved-served, f.FromPeers, f.FromUpstream
	}
}

func addPeriods(sums, more []api.PeriodBytes) {
	for i, p := range more {
		sums[i].FromDisk += p.FromDisk
		sums[i].FromPeers += p.FromPeers
		sums[i].FromUpstream += p.FromUpstream
	}
}
