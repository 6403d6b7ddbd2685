package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// withNodeOrTemp calls do with the running node. Where none runs and a person sits at the
// terminal, this process is one for as long as do takes, and own is true. Scripts are told
// that none runs, and so is whoever has the service of a package, which is stopped.
func (g *global) withNodeOrTemp(ctx context.Context, do func(c *api.Client, own bool) error) error {
	asked := false
	err := g.withNode(ctx, func(c *api.Client) error {
		asked = true
		return do(c, false)
	})
	if asked || !g.lacksNode(err) || !isInteractive() {
		return err
	}
	g.ui.note("No node is running: starting one for this fetch. To keep one running, use dockchain run.")
	return g.withTempNode(ctx, func(c *api.Client) error { return do(c, true) })
}

// lacksNode tells whether there is no node that the user could mean, rather than one that was
// stopped or is another user's.
func (g *global) lacksNode(err error) bool {
	return errors.Is(err, api.ErrNotRunning) && !errors.Is(err, errRootNode) && !errors.Is(err, errUserNodeStopped) &&
		(g.homeSet || !g.service.installed())
}

// isInteractive tells whether a person can be asked, and reads what is printed.
func isInteractive() bool { return isTerminal(os.Stdin) && isTerminal(os.Stdout) }

// withTempNode calls do with a node of this process, which runs until do returns: it has the settings
// of dockchain run, and serves nobody but this command and its peers.
func (g *global) withTempNode(ctx context.Context, do func(*api.Client) error) (err error) {
	n, err := g.nodeForFetch(ctx)
	if err != nil {
		return fmt.Errorf("starting a node: %w", g.wrapOwnerError(err))
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx)) // an interrupted fetch ends before its node
	answering, failed := context.WithCancelCause(ctx)
	defer failed(nil)
	ended := make(chan error, 1)
	go func() {
		err := n.Run(life)
		failed(err)
		ended <- err
	}()
	defer func() {
		end()
		if rerr := <-ended; !errors.Is(rerr, context.Canceled) {
			err = errors.Join(err, rerr)
		}
		err = errors.Join(err, n.Close())
	}()
	if err := waitForSocket(answering, n.Addresses().Socket); err != nil {
		return fmt.Errorf("starting a node: %w", context.Cause(answering))
	}
	return g.withNode(ctx, do)
}

func (g *global) nodeForFetch(ctx context.Context) (*node.Node, error) {
	o := &runOptions{node: node.DefaultConfig()}
	settings := &cobra.Command{}
	o.addFlags(settings)
	normalizeFlags(settings)
	if err := errors.Join(g.resolveSettings(settings), g.expandPaths(settings), o.configure(g), g.rejectForeignDataDir()); err != nil {
		return nil, err
	}
	cfg := o.node
	cfg.News = node.NewsConfig{From: "off"}
	cfg.Registry, cfg.Mirror, cfg.API, cfg.Events, cfg.GroupSocket, cfg.WatchDocker = "", "", "", "", "", false
	log := slog.New(slog.NewTextHandler(g.ui.err, &slog.HandlerOptions{Level: slog.LevelError}))
	n, err := g.newNode(ctx, cfg, log)
	if errors.Is(err, syscall.EADDRINUSE) { // by the node of somebody else; nobody needs to know this one's ports
		n, err = g.newNode(ctx, withFreePorts(cfg), log)
	}
	return n, err
}

var multiaddrPortRegexp = lazyregexp.New(`/(tcp|udp)/[0-9]+`)

func withFreePorts(cfg node.Config) node.Config {
	peer := make([]string, len(cfg.Peer))
	for i, addr := range cfg.Peer {
		peer[i] = multiaddrPortRegexp().ReplaceAllString(addr, "/$1/0")
	}
	cfg.Peer = peer
	if host, _, err := net.SplitHostPort(cfg.BitTorrent); err == nil {
		cfg.BitTorrent = net.JoinHostPort(host, "0")
	}
	return cfg
}
