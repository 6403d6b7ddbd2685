package doctor

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// checkClients warns about container runtimes whose configured node is down, since every pull tries it first, and
// about runtimes that can bypass the trust rules.
func checkClients(ctx context.Context, p *Patient) []Line {
	var lines []Line
	rule := describeRule(ctx, p, isRegistry)
	for _, c := range p.Clients {
		if sameLocalAddress(c.Node, mirrorAddress(ctx, p)) {
			continue // covered by checkMirror
		}
		d := net.Dialer{Timeout: probeTimeout}
		conn, err := d.DialContext(ctx, "tcp", c.Node)
		if err != nil {
			lines = append(lines, warn("setup", c.Name+" asks a node before the registry, "+
				"but that node does not answer", err.Error(), unreachableFix(ctx, p, c)+"; or: "+c.Undo)...)
			continue
		}
		_ = conn.Close()
		if other := describeNonNode(ctx, p, c.Node); other != "" {
			lines = append(lines, warn("setup", c.Name+" asks "+c.Node+
				" for images, but the program there is not a node", other,
				strings.TrimSuffix(c.Undo, " --undo")+" sets it up again with the right address; or: "+c.Undo)...)
			continue
		}
		if rule != "" && c.Only != "" {
			lines = append(lines, warn("setup", c.Name+" gets images from a registry that the node at "+c.Node+" refuses", rule, c.Only)...)
			continue
		}
		lines = append(lines, ok("setup", c.Name+" asks the node at "+c.Node)...)
	}
	return append(lines, bypassLines(p.Bypasses, rule != "")...)
}

// unreachableFix returns the fix for a client whose node does not answer.
func unreachableFix(ctx context.Context, p *Patient, c Client) string {
	host, port, _ := net.SplitHostPort(c.Node)
	switch {
	case !sameLocalAddress(c.Node, "localhost:"+port):
		return "check that the node on " + host + " is running and serves this machine"
	case !p.Running:
		return p.startHint()
	}
	if s, err := p.Node.Status(ctx); err == nil && s.Addresses.Registry == "" && c.Name != "docker" {
		return "dockchain run --registry " + c.Node
	}
	return strings.TrimSuffix(c.Undo, " --undo") + " connects it to the running node" // and turns on the mirror
}

// mirrorAddress returns the address of the running node's mirror, or else the configured one.
func mirrorAddress(ctx context.Context, p *Patient) string {
	if p.Running {
		if s, err := p.Node.Status(ctx); err == nil {
			return s.Addresses.Mirror
		}
	}
	return p.Listeners["mirror"]
}

// describeNonNode describes the program listening on addr, or returns "" if it is a dockchain node. Older nodes do not
// identify themselves, so the running node's own addresses are accepted without a probe.
func describeNonNode(ctx context.Context, p *Patient, addr string) string {
	if p.Running {
		if s, err := p.Node.Status(ctx); err == nil && (sameLocalAddress(addr, s.Addresses.Registry) || sameLocalAddress(addr, s.Addresses.Mirror)) {
			return ""
		}
	}
	res, err := ping(ctx, addr)
	switch {
	case err != nil:
		return err.Error()
	case isNode(res):
		return ""
	}
	return strings.TrimSpace("GET /v2/ returns " + res.Status + " from " + cmp.Or(res.Header.Get("Server"), "an unknown program"))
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
