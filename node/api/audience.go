package api

import (
	"context"

	"github.com/dockchains/dockchain/node/api/audiencerule"
)

// CheckAudience asks whether the node would refuse to give images to its open network. It changes nothing. The
// dockchain command uses it to combine its own flags and variables with those of the node. Other programs need not
// call it, because Publish and Share apply the same rule.
func (c *Client) CheckAudience(ctx context.Context, req audiencerule.Offer) (audiencerule.Ruling, error) {
	return call(ctx, c, RouteAudience, req)
}
