package doctor

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// checkNames lists the domains and accounts that name the user.
func checkNames(ctx context.Context, p *Patient) []Line {
	var names []string
	for _, c := range p.claims(ctx) {
		if c.Holds {
			names = append(names, c.Name)
		}
	}
	if names == nil {
		return nil
	}
	return ok("names", "these name you: "+strings.Join(names, ", "))
}

func (p *Patient) claims(ctx context.Context) []api.OwnClaim {
	node, is := p.Node.(interface {
		Claims(context.Context) ([]api.OwnClaim, error)
	})
	if !is {
		return nil
	}
	own, _ := node.Claims(ctx) // node errors are reported by another check
	return own
}
