package doctor

import (
	"context"
)

// checkSite counts the other members of the node's site.
func checkSite(ctx context.Context, p *Patient) []Line {
	if !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil || s.Site == nil || s.Site.Name == "" {
		return nil // no site, or an error that checkRegistry reports
	}
	if s.Site.Members == 0 {
		return nil // discovery may still be in progress
	}
	return ok("site", plural(s.Site.Members, "one other node has", "%d other nodes have")+" the secret of "+s.Site.Name)
}
