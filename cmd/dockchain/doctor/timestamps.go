package doctor

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// checkDates lists the working services that timestamp the author's log and the journal of container events.
func checkDates(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // node errors are reported by another check
	for _, service := range s.Timestamps {
		if text, isBad := OfTimestamps(service, p.Now()); !isBad {
			lines = append(lines, ok("dates", text)...)
		}
	}
	return lines
}

// OfTimestamps describes the status of a timestamp service. isBad is true if the service is misconfigured or has been
// failing for a day.
func OfTimestamps(s api.TimestampService, now time.Time) (text string, isBad bool) {
	return diagnosis.OfTimestamps(s, now)
}
