package node

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/network"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/upkeep/loader"
)

// loadsAPI hands out jobs for loading images into Docker, and adds the local registry's password to each.
type loadsAPI struct {
	api.Loads
	guard *httpapi.Door
}

// NextLoad implements api.Loads.
func (l loadsAPI) NextLoad(ctx context.Context, by api.Loader) (api.LoadJob, error) {
	job, err := l.Loads.NextLoad(ctx, by)
	if job.Name != "" {
		job.Password = l.guard.LoaderPassword
	}
	return job, err
}

// runLoader makes Docker pull the images of the tags that the user follows in a network, until ctx ends.
func (n *Node) runLoader(ctx context.Context, of *network.Network) {
	cfg := loader.Config{Find: n.cfg.FindDocker}
	if cfg.Find == nil {
		cfg.Find = engine.FindAny
	}
	if n.registryListener != nil {
		cfg.Registry = loader.RegistryName(addrOf(n.registryListener), n.cfg.RegistryHosts)
	}
	loader.Run(ctx, loadsAPI{of.Loads, &n.registryGuard}, cfg, of.Log().With("component", "loader"))
}
