package main

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
)

func newMountsCommand(g *global) command {
	cfg := mounts.Config{Dir: mountpaths.DefaultDir, Podman: setup.DefaultGraphRoot, Grace: time.Minute, ReadTimeout: time.Minute}
	cmd := &cobra.Command{
		Use:   "mounts",
		Short: "Mount layers so that images start early",
		Long: `Mount the node's layers, so that images start before they are downloaded. It runs as root until you
stop it. dockchain setup with --early installs it as the service dockchain-mounts.

It serves podman. With --containerd it is also a snapshotter for containerd and Docker, and no container
of that snapshotter starts while it is not running.

The mounts stay when it ends. Reads wait while systemd restarts it. Without systemd's store of file
descriptors, the first signal waits for arriving images, for up to 30 minutes.`,
		Example: `  dockchain setup podman --early
  dockchain mounts --socket /run/dockchain/api.sock`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runMounts(cmd.Context(), g, cfg) },
	}
	f := cmd.Flags()
	f.StringVar(&cfg.Socket, "socket", "", "`file`: the node's socket (default: the one that other commands use)")
	f.StringVar(&cfg.Dir, "dir", cfg.Dir, "`directory`: where the layers are mounted")
	f.StringVar(&cfg.Podman, "graphroot", cfg.Podman, "`directory`: podman's own storage")
	f.StringVar(&cfg.Containerd, "containerd", "", "`file`: containerd's socket; turns on the snapshotter")
	f.StringVar(&cfg.Listen, "listen", mountpaths.DefaultSnapshotterSocket, "`file`: the snapshotter's socket, unless systemd passes one")
	f.DurationVar(&cfg.Grace, "grace", cfg.Grace, "`time`: how long to keep an unused layer")
	f.DurationVar(&cfg.ReadTimeout, "timeout", cfg.ReadTimeout, "`time`: how long a read waits for a node that is not running")
	return declare(cmd, onWholeNode, signsNothing, traits{})
}

func runMounts(ctx context.Context, g *global, cfg mounts.Config) (err error) {
	if cfg.Socket == "" && g.homeErr != nil {
		return g.homeErr
	}
	if cfg.Dir, err = filepath.Abs(cfg.Dir); err != nil {
		return err
	}
	log := slog.New(slog.NewTextHandler(g.ui.err, nil))
	cfg.Socket = cmp.Or(cfg.Socket, g.socket())
	cfg.Ready = func() {
		log.Info("mounting layers for podman and containerd", "store", mounts.StoreDir(cfg.Dir), "containerd", cfg.Containerd)
		g.sdNotify("READY=1")
	}
	c := api.NewSocketClient(cfg.Socket)
	defer c.Close()
	return mounts.Run(ctx, c, cfg, log)
}
