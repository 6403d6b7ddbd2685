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
	"github.com/dockchains/dockchain/node/audit/news"
)

// withNodeOrTemp calls do with a client of the running node. If no node is running, and wantTemp is set or the session
// is interactive, it starts a temporary in-process node and passes own=true. Other scripts, and users whose system
// service is stopped, get the "not running" error instead.
func (g *global) withNodeOrTemp(ctx context.Context, wantTemp bool, do func(c *api.Client, own bool) error) (err error) {
	unlock := func() {}
	if wantTemp && !g.useService && g.rejectForeignDataDir() == nil {
		// Parallel jobs take turns, or one would stop the node that another uses.
		_ = os.MkdirAll(g.home, 0o700) // starting the node explains a failure
		if unlock, err = lockDir(ctx, g.home); err != nil {
			return err
		}
	}
	defer unlock()
	asked := false
	err = g.withNode(ctx, func(c *api.Client) error {
		asked = true
		unlock()
		return do(c, false)
	})
	switch {
	case asked || !g.lacksNode(err):
		return err
	case wantTemp:
	case isInteractive():
		g.ui.note("No node is running: starting one for this fetch. To keep one running, use dockchain run.")
	default:
		return &nameError{err, "add --temp-node to start a node for this fetch only, or keep one running: dockchain run"}
	}
	stop, err := g.startTempNode(ctx, func(*node.Config) {})
	if err != nil {
		return err
	}
	if g.needsOwnLog {
		g.catchUpJob(ctx, g.socket())
	}
	return errors.Join(g.withNode(ctx, func(c *api.Client) error { return do(c, true) }), stop())
}

// lacksNode reports whether err means that there is no node at all, as opposed to a stopped service or a node that
// belongs to another user.
func (g *global) lacksNode(err error) bool {
	return errors.Is(err, api.ErrNotRunning) && !errors.Is(err, errRootNode) && !errors.Is(err, errUserNodeStopped) &&
		(g.homeSet || !g.service.installed())
}

// isInteractive reports whether stdin and stdout are both terminals.
func isInteractive() bool { return isTerminal(os.Stdin) && isTerminal(os.Stdout) }

// startTempNode runs an in-process node until stop is called. The node uses the settings of "dockchain run" as changed
// by adjust, but serves only this command and peers.
func (g *global) startTempNode(ctx context.Context, adjust func(*node.Config)) (stop func() error, _ error) {
	n, err := g.newTempNode(ctx, adjust)
	if err != nil {
		return nil, fmt.Errorf("starting a node: %w", g.wrapOwnerError(err))
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx)) // the node must outlive an interrupted request
	answering, failed := context.WithCancelCause(ctx)
	defer failed(nil)
	ended := make(chan error, 1)
	go func() {
		err := n.Run(life)
		failed(err)
		ended <- err
	}()
	stop = func() error {
		end()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			return errors.Join(err, n.Close())
		}
		return n.Close()
	}
	if err := waitForSocket(answering, n.Addresses().Socket); err != nil {
		return nil, errors.Join(fmt.Errorf("starting a node: %w", context.Cause(answering)), stop())
	}
	return stop, nil
}

func (g *global) newTempNode(ctx context.Context, adjust func(*node.Config)) (*node.Node, error) {
	o := &runOptions{node: node.DefaultConfig()}
	settings := &cobra.Command{}
	o.addFlags(settings)
	normalizeFlags(settings)
	if err := errors.Join(g.resolveSettings(settings), g.expandPaths(settings), o.configure(g), g.rejectForeignDataDir()); err != nil {
		return nil, err
	}
	cfg := o.node
	cfg.IsTemporary = true
	cfg.News = news.Config{From: "off"}
	cfg.Registry, cfg.Mirror, cfg.API, cfg.Events, cfg.GroupSocket, cfg.WatchDocker = "", "", "", "", "", false
	cfg.Serve, cfg.PublishPushes, cfg.Metrics = nil, nil, ""
	cfg.EmptySetting = g.emptySetting(cfg)
	adjust(&cfg)
	log := slog.New(slog.NewTextHandler(g.ui.err, &slog.HandlerOptions{Level: slog.LevelError}))
	n, err := g.newNode(ctx, cfg, log)
	if errors.Is(err, syscall.EADDRINUSE) { // another node has the ports; a temporary node can use any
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
	if host, _, err := net.SplitHostPort(cfg.MainlineListen); err == nil {
		cfg.MainlineListen = net.JoinHostPort(host, "0")
	}
	if host, _, err := net.SplitHostPort(cfg.BitTorrent); err == nil {
		cfg.BitTorrent = net.JoinHostPort(host, "0")
	}
	return cfg
}
