package doctor

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/health"
)

// checkSite checks that the node has found the other nodes of its site, the group with which it shares upstream
// images, and that they use the same secret.
func checkSite(ctx context.Context, p *Patient) []Line {
	if !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil || s.Site == nil || s.Site.Name == "" {
		return nil // no site, or an error that checkRegistry reports
	}
	var searched time.Duration
	if s.Site.Since != nil {
		searched = p.Now().Sub(*s.Site.Since)
	}
	if problem := health.Site(s.Site.Name, s.Site.Members, s.Site.Differ, searched); problem != nil {
		return problemLines("site", problem)
	}
	if s.Site.Members == 0 {
		return nil // discovery may still be in progress
	}
	return ok("site", plural(s.Site.Members, "one other node has", "%d other nodes have")+" the secret of "+s.Site.Name)
}
