package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

// checkDates checks the third-party services that timestamp the author's log and the journal of container events.
func checkDates(ctx context.Context, p *Patient) (lines []Line) {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // node errors are reported by another check
	for _, service := range s.Timestamps {
		if text, isBad := OfTimestamps(service, p.Now()); isBad {
			lines = append(lines, warn("dates", service.Service+" gives no dates", text, "correct its address, or name another service with dockchain run --timestamp URL")...)
		} else {
			lines = append(lines, ok("dates", text)...)
		}
	}
	return lines
}

// OfTimestamps describes the status of a timestamp service. isBad is true if the service is misconfigured or has been
// failing for a day.
func OfTimestamps(s api.TimestampService, now time.Time) (text string, isBad bool) {
	switch {
	case s.Problem != "" && s.FailingSince.IsZero():
		return s.Service + ": " + s.Problem, true
	case s.Problem != "":
		away := now.Sub(s.FailingSince)
		return fmt.Sprintf("%s has not answered for %s: %s", s.Service, units.Duration(max(away, time.Second)), s.Problem), away >= 24*time.Hour
	case s.Dated.IsZero():
		text = s.Service + ": no stamp yet"
	default:
		text = s.Service + ": last stamp " + units.Ago(s.Dated, now)
	}
	if s.Pending > 0 {
		text += fmt.Sprintf(", %d pending", s.Pending)
	}
	return text, false
}
