package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/internal/units"
)

// lowRateLimit is the remaining fraction of an upstream registry's pull quota at which checkRateLimits warns.
const lowRateLimit = 0.2

// checkRateLimits warns when an upstream registry's pull quota is nearly used up.
func checkRateLimits(ctx context.Context, p *Patient) (lines []Line) {
	if !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil {
		return nil // reported by checkRegistry
	}
	for _, l := range s.RateLimits {
		left := fmt.Sprintf("%s allows %d more of %d pulls", l.Registry, l.Remaining, l.Limit)
		if float64(l.Remaining) > lowRateLimit*float64(l.Limit) {
			lines = append(lines, ok("rate limit", left)...)
			continue
		}
		cause := "this address or user pulled a lot"
		if l.Window > 0 {
			cause += " in the last " + units.Duration(time.Duration(l.Window)*time.Second)
		}
		lines = append(lines, warn("rate limit", left, cause,
			"log in, which allows more: docker login; machines with the same --site and --site-secret pull each "+
				"image once")...)
	}
	return lines
}
