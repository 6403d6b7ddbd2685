package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/audiencerule"
	"github.com/dockchains/dockchain/internal/revision"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// adoptRunningNode tells a node that is already running which network this command is meant for, and has it join the
// invitation of cfg. The node then guards its open network as if it had been started with that invitation.
func (g *global) adoptRunningNode(ctx context.Context, c *api.Client, cfg node.Config) error {
	if cfg.Invitation == "" && cfg.Network == "" && g.defaultNetwork() == "" && g.givenKey == nil {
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

// rememberRequest leaves this command's signs with the running node, if its first network is open. invitation is the
// text of cfg.Invitation.
func (g *global) rememberRequest(ctx context.Context, c *api.Client, cfg node.Config, invitation string) error {
	first, err := newAudience(g.networks(ctx), "")
	if err != nil {
		return err
	}
	// The rule knows which name outranks which: a key for CI, for example, outranks the setting. These signs raise no
	// doubts, so it asks for no repository and cannot fail.
	named, _ := audiencerule.Decide(first.network, g.namingSigns(), nil)
	isOther := cfg.Network != "" && cfg.Network != first.network
	if isOther && (named.Refuses || cfg.Network == "public") { // the name public refuses nothing
		g.warn("the running node stays in the network %s; for %s, add --network to each command if the node has joined it, "+
			"or else use another data directory", first.network, cfg.Network)
	}
	if first.private {
		return nil
	}
	var signs []audiencerule.Sign
	request := func(what, network string) {
		text := fmt.Sprintf("an earlier run or restart gave this node %s the network %s", what, network)
		signs = append(signs, audiencerule.Sign{Kind: audiencerule.Request, Network: network, Text: text})
	}
	if k := g.givenKey; k != nil && k.Network != first.network {
		request("a key for CI of", k.Network)
	}
	if isOther && named.Refuses {
		request("the name of", cfg.Network)
	}
	if cfg.Invitation != "" {
		network := api.InvitedTo(invitation).Network
		signs = append(signs, audiencerule.InvitationSign(audiencerule.Setting, "run --detach gave this node", network))
	}
	if cfg.Network == first.network || g.defaultNetwork() == first.network {
		signs = append(signs, audiencerule.Sign{Kind: audiencerule.Named, Network: first.network})
	} else if signs != nil && errors.Is(requireRevision(ctx, c, revision.AudienceRule), errOlderNode) {
		g.warn("%v, and still publishes pushes to %s; restart it: dockchain restart", errOlderNode, first)
	}
	if signs == nil {
		return nil
	}
	if err := audiencerule.RememberRequest(g.home, signs); err != nil {
		return fmt.Errorf("recording the requested network: %w", err)
	}
	return nil
}

// joinUnlessMember has the node join the network of the invitation in text. A member that may publish keeps its own
// invitation, because a job's may allow less.
func (g *global) joinUnlessMember(ctx context.Context, c *api.Client, text string) error {
	networks, err := c.Networks(ctx)
	if err != nil {
		return fmt.Errorf("listing the networks: %w", err)
	}
	var own api.Network // zero if the node lacks the network
	invited := api.InvitedTo(text)
	for _, n := range networks {
		if n.Private && n.Network == invited.Network && n.Founder == invited.Founder {
			own = n
		}
	}
	isMember := own.State == "member" || own.State == "waiting"
	mayAllowMore := own.May == "read" && own.Member != invited.Member
	if isMember && !mayAllowMore {
		return nil
	}
	g.ui.startSpinner("asking a member")
	joined, err := c.AddNetwork(ctx, api.NetworkRequest{Invitation: text})
	switch {
	case err == nil:
		g.ui.note("The node has joined %s as %s.", joined.Name, joined.Member)
	case own.State != "" && own.State != "left": // a node also starts with its own invitation after that has ended
		g.warn("%s", oneLine(err.Error()))
	default:
		return fmt.Errorf("joining a network: %w", err)
	}
	return nil
}
