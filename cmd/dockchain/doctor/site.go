package doctor

import (
	"context"
	"strings"
	"time"
)

// discoveryGrace is how long members may take to find each other.
const discoveryGrace = 2 * time.Minute

// checkSite tells whether the members of the node's site know one another.
func checkSite(ctx context.Context, p *Patient) []Line {
	if !p.Running {
		return nil
	}
	s, err := p.Node.Status(ctx)
	if err != nil || s.Site == nil || s.Site.Name == "" {
		return nil // checkRegistry said it, or there is no site
	}
	const same = "use the same --site-secret file on all of them, and restart them"
	switch {
	case len(s.Site.Differ) > 0:
		return warn("site", "other nodes name the site "+s.Site.Name+", but have another secret", strings.Join(s.Site.Differ, ", "), same)
	case s.Site.Members == 0 && s.Site.Since != nil && p.Now().Sub(*s.Site.Since) > discoveryGrace:
		return warn("site", "no other node has the secret of "+s.Site.Name, "no other member was found, or its secret differs",
			same+"; if they do not find each other, use dockchain run --bootstrap HOST:PORT")
	case s.Site.Members == 0:
		return nil // they may be on their way
	}
	return ok("site", plural(s.Site.Members, "one other node has", "%d other nodes have")+" the secret of "+s.Site.Name)
}
