package doctor

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// checkMembers lists the private networks that need no attention.
func checkMembers(ctx context.Context, p *Patient) (lines []Line) {
	networks, err := p.networks(ctx)
	if err != nil {
		return warn("members", "cannot list the node's networks", err.Error(), "dockchain network ls")
	}
	for _, n := range networks {
		if n.Private && diagnosis.MembershipProblem(n, p.Now(), false) == nil {
			lines = append(lines, ok("members", n.Name+": "+diagnosis.Membership(n))...)
		}
	}
	return lines
}

func (p *Patient) networks(ctx context.Context) ([]api.Network, error) {
	node, is := p.Node.(api.Networks)
	if !is {
		return nil, nil
	}
	return node.Networks(ctx)
}
