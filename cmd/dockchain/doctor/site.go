package doctor

import (
	"context"
	"strings"
	"time"
)

// discoveryGrace is how long the nodes of a site, a group that shares upstream images, get to find each other before
// the doctor warns.
const discoveryGrace = 2 * time.Minute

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
	const same = "use the same --site-secret file on all of them, and restart them"
	switch {
	case len(s.Site.Differ) > 0:
		return warn("site", "other nodes name the site "+s.Site.Name+", but have another secret", strings.Join(s.Site.Differ, ", "), same)
	case s.Site.Members == 0 && s.Site.Since != nil && p.Now().Sub(*s.Site.Since) > discoveryGrace:
		return warn("site", "no other node has the secret of "+s.Site.Name, "no other member was found, or its secret differs",
			same+"; if they do not find each other, use dockchain run --bootstrap HOST:PORT")
	case s.Site.Members == 0:
		return nil // discovery may still be in progress
	}
	return ok("site", plural(s.Site.Members, "one other node has", "%d other nodes have")+" the secret of "+s.Site.Name)
}
