package main

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/serve/ports"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// maxPortRaces limits how often a node chooses its ports again, because one that starts at the same time took them.
const maxPortRaces = 8

// A portPolicy decides which of a node's ports may move if they are in use.
type portPolicy struct {
	sources configSources
	second  bool // see isSecondNode
	named   bool // the user named the configuration file
}

func (g *global) portPolicy(s configSources) portPolicy {
	return portPolicy{sources: s, second: g.isSecondNode(), named: g.namedConfig() != ""}
}

// isSecondNode reports whether the user chose a data directory other than their usual one, the service's or a
// container's. Clients rely on the ports of those three.
func (g *global) isSecondNode() bool {
	usual, _ := g.dataHome()
	if g.file.has("home") && g.namedConfig() == "" {
		usual = g.absPath(g.file.text("home"))
	}
	return g.homeSet && !isSameDir(g.home, usual) && !isSameDir(g.home, g.service.home) && !g.isContainerNode()
}

// isContainerNode reports whether the node is what a container was started for, even with the host's network. A node
// that the user starts with --home in a container's shell is not.
func (g *global) isContainerNode() bool {
	program, _ := os.Executable() // the image has it in the root directory
	home, _ := g.env("DOCKCHAIN_HOME")
	return os.Getpid() == 1 || filepath.Dir(program) == "/" || (g.absPath(home) == g.home && inContainer())
}

func isSameDir(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return a == b || (errA == nil && errB == nil && os.SameFile(infoA, infoB))
}

// plan returns the ports that replace those in c, which was configured with file. held are the node's open listeners.
func (p portPolicy) plan(ctx context.Context, c node.Config, file fileConfig, held []ports.Listener) ports.Moves {
	if !p.second {
		return nil
	}
	planner := ports.Planner{Home: c.Home, Wanted: listenersOf(c), Defaults: listenersOf(node.DefaultConfig()), Held: held}
	for _, l := range planner.Wanted {
		k := p.sources.keys[p.sources.keys.index("", l.Setting)]
		if p.sources.override(k) != "" || (p.named && valueAt(file.values, k.path) != nil) {
			planner.Fixed = append(planner.Fixed, l.Setting)
		}
	}
	if startsPrivate(c) {
		planner.Fixed = append(planner.Fixed, "bittorrent") // a private network turns it off, and rejects other ports
	}
	return planner.Plan(ctx)
}

// startsPrivate reports whether the first network of a node that starts with c is private.
func startsPrivate(c node.Config) bool {
	networks, _ := membership.NetworksIn(c.Home) // the start reports these errors
	key, _ := keeper.ParseCIKey(c.CIKey)
	isInvited := c.Invitation != "" || key.Invitation != ""
	return (len(networks) > 0 && networks[0].Private) || (isInvited && datadir.IsNew(c.Home))
}

// mapListeners returns c with each listen address replaced by the result of replace.
func mapListeners(c node.Config, replace func(ports.Listener) string) node.Config {
	if len(c.Serve) > 0 && c.Mirror == "" {
		c.Mirror = ports.ServedMirror
	}
	visit := func(setting string, addr *string) { *addr = replace(ports.Listener{Setting: setting, Addr: *addr}) }
	visit("registry", &c.Registry)
	visit("mirror", &c.Mirror)
	visit("api", &c.API)
	c.Peer = slices.Clone(c.Peer)
	for i := range c.Peer {
		visit("peer", &c.Peer[i])
	}
	visit("bittorrent", &c.BitTorrent)
	visit("metrics", &c.Metrics)
	visit("events", &c.Events)
	visit("mainline-listen", &c.MainlineListen)
	return c
}

func listenersOf(c node.Config) (all []ports.Listener) {
	mapListeners(c, func(l ports.Listener) string {
		all = append(all, l)
		return l.Addr
	})
	return all
}

// newNodeOnFreePorts opens the node, on other ports where its policy allows and requires that. It saves those in the
// data directory and in o.
func (o *runOptions) newNodeOnFreePorts(ctx context.Context, g *global, log *slog.Logger) (*node.Node, error) {
	policy := g.portPolicy(g.runSources())
	moves := policy.plan(ctx, o.node, g.file, nil)
	for races := 0; ; races++ {
		cfg := mapListeners(o.node, moves.Apply)
		n, err := g.newNode(ctx, cfg, log)
		if err == nil {
			o.node = cfg
			if err := moves.Save(cfg.Home); err != nil {
				log.Warn("cannot save the node's ports, so they may change at the next start", "err", err)
			}
			return n, nil
		}
		if !errors.Is(err, syscall.EADDRINUSE) || !policy.second || races == maxPortRaces {
			return nil, withBusyPorts(err, cfg)
		}
		tried := moves
		moves = policy.plan(ctx, o.node, g.file, nil)
		if slices.Equal(moves, tried) && ports.Check(nil, listenersOf(cfg), nil) != nil {
			return nil, withBusyPorts(err, cfg)
		}
	}
}

// A busyPortError is a failed start, with the settings whose ports are in use.
type busyPortError struct {
	error
	settings []string
}

func (e *busyPortError) Unwrap() error { return e.error }

// withBusyPorts returns err as a busyPortError if a port was in use.
func withBusyPorts(err error, cfg node.Config) error {
	if !errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, store.ErrLocked) {
		return err
	}
	busy := &busyPortError{error: err}
	for _, l := range listenersOf(cfg) {
		if errors.Is(ports.Check(nil, []ports.Listener{l}, nil), syscall.EADDRINUSE) {
			busy.settings = append(busy.settings, l.Setting)
		}
	}
	return busy
}

// busyPortHint says how to move the listeners of these settings.
func busyPortHint(settings []string) string {
	examples := map[string]string{
		"registry": "127.0.0.1:5001",
		"api":      "127.0.0.1:4781",
	}
	text := "dockchain doctor shows which program uses the port, and the flag for another one; "
	for _, setting := range slices.Compact(settings) {
		text += "to move it for good: dockchain config set " + strings.ReplaceAll(setting, "-", "_") + " " +
			cmp.Or(examples[setting], "ADDRESS") + "; "
	}
	return text + "a second node needs --home DIR"
}

// noteMovedPorts prints the ports that the node uses in place of the configured ones.
func (g *global) noteMovedPorts() {
	if moves := ports.Load(g.home); len(moves) > 0 {
		g.ui.note("The usual ports were in use, so this node keeps its own:")
		g.ui.note("  %s", moves)
	}
}

// withStartPorts returns c, from doctor's flags, with the ports that the node would take if it started now.
func (g *global) withStartPorts(ctx context.Context, c node.Config) node.Config {
	if _, runs := g.runningAddresses(ctx); runs {
		return c
	}
	s := g.runSources()
	text, _, _ := configFile{path: s.File}.read() // doctor reports an invalid file
	if o, err := s.resolve(text); err == nil {
		c.Peer, c.Serve = o.node.Peer, o.node.Serve // doctor has no flags for these
	}
	c.Home = g.home
	return mapListeners(c, g.portPolicy(s).plan(ctx, c, g.file, nil).Apply)
}
