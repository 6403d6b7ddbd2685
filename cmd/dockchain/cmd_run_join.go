package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/internal/audiencerule"
	"github.com/dockchains/dockchain/internal/revision"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// adoptRunningNode tells a node that is already running which network this command is meant for, and has it join the
// invitation of cfg. The node then guards its open network as if it had been started with that invitation.
func (g *global) adoptRunningNode(ctx context.Context, c *api.Client, cfg node.Config) error {
	if cfg.Invitation == "" && cfg.Network == "" && g.givenKey == nil {
		return nil
	}
	if err := g.checkKeyAuthor(ctx, c); err != nil { // the job may only pull, or use dockchain publish
		g.warn("%s", oneLine(err.Error()))
	}
	if cfg.Invitation == "" {
		return g.rememberRequest(ctx, c, cfg, "")
	}
	text, err := node.ReadInvitation(cfg.Invitation)
	// A script may go on after a failure, so even an invitation that cannot be read or used is remembered.
	if err = errors.Join(err, g.rememberRequest(ctx, c, cfg, text)); err != nil {
		return err
	}
	return g.joinUnlessMember(ctx, c, text)
}

// rememberRequest leaves a sign with the running node if the invitation, the key for CI or cfg.Network is for another
// network than the node's open one. It does nothing if the command also names the open one.
func (g *global) rememberRequest(ctx context.Context, c *api.Client, cfg node.Config, invitation string) error {
	first, err := newAudience(g.networks(ctx), "")
	if err != nil || first.private || cfg.Network == first.network || g.defaultNetwork() == first.network {
		return err
	}
	requested, _ := api.InvitedTo(invitation)
	if k := g.givenKey; k != nil && k.Network != first.network {
		requested = cmp.Or(requested, k.Network)
	}
	requested = cmp.Or(requested, cfg.Network)
	if requested == "" && cfg.Invitation == "" {
		return nil
	}
	if err := audiencerule.RememberRequest(g.home, requested); err != nil {
		return fmt.Errorf("recording the requested network: %w", err)
	}
	if errors.Is(requireRevision(ctx, c, revision.AudienceRule), errOlderNode) {
		g.warn("%v, and still publishes pushes to %s; restart it: dockchain restart", errOlderNode, first)
	}
	return nil
}

// joinUnlessMember has the node join the network of the invitation in text. A member keeps its own invitation, which
// may allow more than a job's.
func (g *global) joinUnlessMember(ctx context.Context, c *api.Client, text string) error {
	networks, err := c.Networks(ctx)
	if err != nil {
		return fmt.Errorf("listing the networks: %w", err)
	}
	var state string // "" if the node lacks the network
	if i := slices.IndexFunc(networks, func(n api.Network) bool { return isInvitationTo(n, text) }); i >= 0 {
		state = networks[i].State
	}
	if state == "member" || state == "waiting" {
		return nil
	}
	g.ui.startSpinner("asking a member")
	joined, err := c.AddNetwork(ctx, api.NetworkRequest{Invitation: text})
	switch {
	case err == nil:
		g.ui.note("The node has joined %s as %s.", joined.Name, joined.Member)
	case state != "" && state != "left": // a node also starts with its own invitation after that has ended
		g.warn("%s", oneLine(err.Error()))
	default:
		return fmt.Errorf("joining a network: %w", err)
	}
	return nil
}

// isInvitationTo reports whether text has an invitation to n, and not to another network of that name.
func isInvitationTo(n api.Network, text string) bool {
	network, founder := api.InvitedTo(text)
	return n.Private && n.Network == network && n.Founder == founder
}
