package doctor

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/internal/endpoint"
	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
)

// checkClients connects to each client's node as that client would, and warns about clients that can bypass the trust
// rules.
func checkClients(ctx context.Context, p *Patient) (lines []Line) {
	own := p.addresses(ctx)
	routes := p.routes(own)
	if !slices.ContainsFunc(routes, func(r endpoint.Route) bool { return r.Client == "docker" }) {
		routes = append(routes, engineRoutes(ctx, p, own.Mirror)...)
	}
	for _, r := range routes {
		for _, l := range append(routeLines(ctx, routeCheck{r, p, own}), coverageLines(r, p.Registries)...) {
			if !slices.Contains(lines, l) {
				lines = append(lines, l)
			}
		}
	}
	for _, pushes := range p.Pushes {
		lines = append(lines, pushLines(ctx, pushes, p.Running)...)
	}
	return append(lines, bypassLines(p.Bypasses, describeRule(ctx, p, isRegistry) != "")...)
}

func routeLines(ctx context.Context, c routeCheck) []Line {
	p, check, node := c.patient, "setup", "the node"
	if c.Addr != "" {
		node += " at " + c.Addr
	}
	if (c.Mirror || c.Classic) && (c.Addr == "" || endpoint.Same(c.Addr, c.own.Mirror)) {
		check = "mirror"
	}
	switch o := c.run(ctx); {
	case o != nil && o.Unchecked:
		return warn(check, "cannot check whether "+c.Client+" uses "+node, o.Cause, o.Fix)
	case o != nil:
		return warn(check, c.Client+" does not use "+node, o.Cause, o.Fix)
	case check == "setup":
		i := slices.IndexFunc(p.Clients, func(o Client) bool { return o.Name == c.Client && o.Only != "" })
		if rule := describeRule(ctx, p, isRegistry); i >= 0 && rule != "" {
			return warn(check, c.Client+" gets images from a registry that "+node+" refuses", rule, p.Clients[i].Only)
		}
		return ok(check, c.Client+" asks "+node)
	}
	if rule := describeRule(ctx, p, func(host string) bool { return host == "docker.io" }); rule != "" {
		return warn(check, "docker gets images from docker.io that this node refuses",
			rule+"; with its classic image store, Docker cannot be set to prevent this",
			"docker pull "+registryName(ctx, p)+"/docker.io/library/debian follows your rules")
	}
	return ok(check, "docker asks this node for docker.io's images")
}

// routes returns p.Routes, or else routes for p.Clients, whose schemes and certificates are unknown.
func (p *Patient) routes(own api.Addresses) (routes []endpoint.Route) {
	if p.Routes != nil {
		return p.Routes(own)
	}
	for _, c := range p.Clients {
		r := endpoint.Route{Endpoint: endpoint.Insecure(c.Node), Client: c.Name, Undo: c.Undo}
		r.Setup, r.Mirror = strings.TrimSuffix(c.Undo, " --undo"), endpoint.Same(c.Node, own.Mirror)
		routes = append(routes, r)
	}
	return routes
}

// engineRoutes returns the route to the node's mirror for a Docker Engine whose files name no node. The mirror exists
// only for Docker, so it is a problem if Docker does not ask it.
func engineRoutes(ctx context.Context, p *Patient, mirror string) []endpoint.Route {
	if mirror == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	e, err := p.OpenEngine(ctx)
	if err != nil {
		return nil // reported by checkDocker
	}
	defer e.Close()
	const command = "sudo dockchain setup docker"
	r := endpoint.Route{Client: "docker", Source: "registry-mirrors", Mirror: true, Setup: command, Undo: command + " --undo"}
	r.Reload = "reload Docker, if setup says so"
	urls, err := e.Mirrors(ctx)
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil && endpoint.Same(u.Host, mirror) {
			r.Endpoint = endpoint.Endpoint{Addr: u.Host, TLS: u.Scheme == "https", SkipVerify: setup.IsLocal(u.Host)}
			return []endpoint.Route{r}
		}
	}
	r.Obstacle = obstacle("registry-mirrors of the Docker Engine does not have "+mirror, r.SetupWith(""))
	if err != nil {
		r.Obstacle = &endpoint.Obstacle{Cause: err.Error(), Fix: "docker info", Unchecked: true}
	}
	return []endpoint.Route{r}
}

// addresses returns the addresses of the running node, or else the configured ones of its registry and mirror.
func (p *Patient) addresses(ctx context.Context) api.Addresses {
	if p.Running {
		if s, err := p.Node.Status(ctx); err == nil {
			return s.Addresses
		}
	}
	return api.Addresses{Registry: p.Listeners["registry"], Mirror: p.Listeners["mirror"]}
}

// describeRule returns a description of the first trust rule that restricts images from a host for which the registry
// callback returns true, or "". It ignores rules for images published on dockchain, which no upstream registry serves.
func describeRule(ctx context.Context, p *Patient, registry func(host string) bool) string {
	node, ok := p.Node.(interface {
		Trusted(context.Context) (api.TrustStatus, error)
	})
	if !ok {
		return ""
	}
	s, err := node.Trusted(ctx)
	if err != nil {
		return ""
	}
	i := slices.IndexFunc(s.Rules, func(r api.TrustRule) bool { return restrictsRegistry(r, registry) })
	if i < 0 {
		return ""
	}
	return fmt.Sprintf("%s needs signatures (dockchain trust), but a mirror is not the only source", s.Rules[i].Images)
}
