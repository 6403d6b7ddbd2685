package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/upkeep/loader"
)

type loaderOptions struct {
	socket, registry string
	hosts            []string
}

func newLoaderCommand(g *global) command {
	o := loaderOptions{registry: node.DefaultConfig().Registry}
	cmd := &cobra.Command{
		Use:   "loader",
		Short: "Load followed images for a node without Docker access",
		Long: `Load followed images into Docker, for a node that runs with --loader=false. It runs until you stop it.

Access to Docker equals root, so the packaged node does not have it. The service dockchain-load runs
this command instead, without a network. It asks the node which images Docker should pull, and refuses
all names that are not in the node's own registry. A node that you run yourself needs no loader.`,
		Example: `  dockchain loader --socket /run/dockchain/api.sock`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			g.readServiceConfig(cmd)
			return runLoader(cmd.Context(), g, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.socket, "socket", "", "`file`: the node's socket (default: the one that other commands use)")
	f.StringVar(&o.registry, "registry", o.registry, "`address`: the node's registry")
	f.StringArrayVar(&o.hosts, "registry-host", nil, "`name`: the registry's name, if it does not listen on loopback")
	bindSettings(f, "registry", "registry-host")
	return declare(cmd, onWholeNode, signsNothing, traits{})
}

func runLoader(ctx context.Context, g *global, o loaderOptions) error {
	cfg := loader.Config{Registry: loader.RegistryName(o.registry, o.hosts), Find: engine.FindAny}
	if cfg.Registry == "" {
		return &usageError{err: fmt.Errorf("--registry %s: use HOST:PORT", o.registry), command: "dockchain loader"}
	}
	if o.socket == "" && g.homeErr != nil {
		return g.homeErr
	}
	c := api.NewSocketClient(cmp.Or(o.socket, g.socket()))
	defer c.Close()
	log := slog.New(slog.NewTextHandler(g.ui.err, nil))
	log.Info("loading followed images into Docker", "registry", cfg.Registry)
	loader.RunAll(ctx, c, cfg, log)
	return nil
}
