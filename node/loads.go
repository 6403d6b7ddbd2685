package node

import (
	"cmp"
	"context"

	"github.com/dockchains/dockchain/node/api"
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

func (n *Node) loads() api.Loads {
	return loadsAPI{n.services.Loads, &cmp.Or(n.primary, n).registryGuard}
}

// runLoader makes Docker pull the images of followed tags, until ctx ends.
func (n *Node) runLoader(ctx context.Context) {
	cfg := loader.Config{Find: n.cfg.FindDocker}
	if cfg.Find == nil {
		cfg.Find = engine.FindAny
	}
	if front := cmp.Or(n.primary, n).registryListener; front != nil {
		cfg.Registry = loader.RegistryName(front.Addr().String(), n.cfg.RegistryHosts)
	}
	loader.Run(ctx, n.loads(), cfg, n.log.With("component", "loader"))
}
