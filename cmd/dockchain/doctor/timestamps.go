package doctor

import (
	"context"

	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// checkDates lists the working services that timestamp the author's log and the journal of container events.
func checkDates(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // node errors are reported by another check
	for _, service := range s.Timestamps {
		if text, isBad := diagnosis.OfTimestamps(service, p.Now()); !isBad {
			lines = append(lines, ok("dates", text)...)
		}
	}
	return lines
}
