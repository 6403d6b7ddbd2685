package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
)

// firstPeerTimeout is how long the "ready" message waits for a first peer before printing the peer count.
const firstPeerTimeout = 2 * time.Second

// readyView returns the startup output: a short summary on a terminal, and the listen addresses otherwise.
func (g *global) readyView(ctx context.Context, a api.Addresses) view {
	v := addressesView(a)
	if g.ui.isTTY() {
		v.tty = g.readyTTYLines(ctx, a)
	}
	return v
}

// readyTTYLines returns what a terminal shows once the node has started: a "ready" line and suggested next commands.
// It omits most listen addresses, which "status --all" shows.
func (g *global) readyTTYLines(ctx context.Context, a api.Addresses) []ttyLine {
	var text string
	if first, err := newAudience(g.networks(ctx), ""); err == nil {
		text = " · " + first.describeNetwork()
	}
	text += " · " + peersAtStart(ctx, a.Socket)
	var cache []ttyLine
	if a.Registry != "" {
		text += " · registry " + localName(a.Registry)
		cache = []ttyLine{nextStep("to cache an image", "docker pull "+pullAddress(a.Registry)+"/docker.io/library/redis")}
	}
	return slices.Concat([]ttyLine{{toneOK, "ready", text}}, cache, []ttyLine{
		nextStep("to keep an image", g.commandLine("pin IMAGE")),
		nextStep("to publish images", g.commandLine("publish IMAGE")),
		nextStep("to find images", g.commandLine("search WORD")),
	})
}

// noteNetwork names the node's network in logs of scripts and services, which lack the terminal's line "ready".
func (g *global) noteNetwork() {
	if first, err := newAudience(g.networks(context.Background()), ""); err == nil && !g.ui.isTTY() {
		g.ui.note("The node is ready in the %s.", first.describeNetwork())
	}
	g.warnOpenNetwork()
}

// noteGateway names the audience of the setting publish_pushes, because no push can ask for a confirmation.
func (g *global) noteGateway(patterns []string) {
	if len(patterns) == 0 {
		return
	}
	a, err := newAudience(g.networks(context.Background()), "")
	if err != nil {
		return
	}
	g.ui.note("Every push to %s is published to %s, for good. That includes pull requests, and packages that were "+
		"private in your old registry.", sanitize(strings.Join(patterns, ", ")), a)
}

func nextStep(purpose, command string) ttyLine {
	return ttyLine{tonePlain, fmt.Sprintf("  %-20s%s", purpose, command), ""}
}

// pullAddress returns how a client on this machine names the registry that listens on address.
func pullAddress(address string) string {
	if at, err := netip.ParseAddrPort(address); err == nil && at.Addr().IsUnspecified() {
		return fmt.Sprint("localhost:", at.Port())
	}
	return localName(address)
}

// printWebHint suggests "dockchain web", on a terminal only.
func (g *global) printWebHint() error {
	if !g.ui.isTTY() {
		return nil
	}
	return g.ui.print(view{tty: []ttyLine{{tonePlain, g.commandLine("web") + " opens its page", ""}}})
}

func peersAtStart(ctx context.Context, socket string) string {
	c := api.NewSocketClient(socket)
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, firstPeerTimeout)
	defer cancel()
	for {
		if s, err := c.Status(ctx); err == nil && s.Peers > 0 {
			return plural(s.Peers, "peer")
		}
		if !retry.Sleep(ctx, 100*time.Millisecond) {
			return "no peers yet"
		}
	}
}

// commandLine returns "dockchain COMMAND" for use in a hint, with --home if needed to reach the same node.
func (g *global) commandLine(command string) string {
	if named, _ := g.env("DOCKCHAIN_HOME"); g.homeSet && named == "" {
		return "dockchain --home " + g.home + " " + command
	}
	return "dockchain " + command
}
