package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/api/health"
)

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
		problem := health.RateLimit(l.Registry, int64(l.Remaining), int64(l.Limit), time.Duration(l.Window)*time.Second)
		lines = append(lines, overrule(ok("rate limit", left), problemLines("rate limit", problem))...)
	}
	return lines
}
