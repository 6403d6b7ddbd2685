package node

import (
	"context"

	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// requesterAdapter connects the registry to the services that must know who asks.
type requesterAdapter struct {
	*mirror.Puller
	node *Node
}

func (a requesterAdapter) RelaysLogins() bool { return a.node.cfg.RegistryCA != "" }

func (a requesterAdapter) Challenge(_ context.Context, who access.Requester, err error) string {
	return a.node.services.RegistryClient.Challenge(who, err)
}

// Prepare starts images early only in the primary network.
func (a requesterAdapter) Prepare(
	ctx context.Context, who access.Requester, name string, manifest image.Descriptor,
) error {
	if a.node.primary != nil {
		return nil
	}
	return a.node.services.Starter.Prepare(ctx, who, name, manifest)
}
