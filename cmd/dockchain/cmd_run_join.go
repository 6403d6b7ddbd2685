package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/api/revision"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
)

// adoptRunningNode gives a node that is already running the signs of cfg, and has it join the invitation of cfg. The
// node then guards its open network as if it had been started with cfg.
func (g *global) adoptRunningNode(ctx context.Context, c *api.Client, cfg node.Config) error {
	if err := g.checkKeyAuthor(ctx, c); err != nil { // the job may only pull, or use dockchain publish
		g.warn("%s", oneLine(err.Error()))
	}
	g.warnOfOtherNetwork(ctx, cfg.Network)
	var text string
	var readErr error
	if cfg.Invitation != "" {
		text, readErr = membership.ReadInvitation(cfg.Invitation)
	}
	// A script may go on after a failure, so even an invitation that cannot be read or used is remembered. A node that
	// is refused finds the signs after its restart.
	signsErr := g.leaveSigns(ctx, c, g.startOf(cfg, text, readErr), audiencerule.RememberRequest)
	err := errors.Join(readErr, signsErr, g.checkRevision(ctx, c))
	if err != nil || text == "" {
		return err
	}
	return g.joinUnlessMember(ctx, c, text)
}

// startOf returns the signs of cfg, which comes from withSigns. text and readErr are the result of reading its
// invitation.
func (g *global) startOf(cfg node.Config, text string, readErr error) audiencerule.Start {
	start := audiencerule.Start{
		Names:         cfg.AudienceSigns,
		HasInvitation: cfg.Invitation != "",
		InvitedTo:     members.InvitedTo(text).Network,
		Empty:         cfg.EmptySetting,
	}
	if errors.Is(readErr, membership.ErrEmptyInvitation) && !g.hasChosenNetwork(cfg) { // a new node would not even start
		start.Empty = "the invitation's file"
	}
	return start
}

// warnOfOtherNetwork warns if the command names network, and the running node has another first network.
func (g *global) warnOfOtherNetwork(ctx context.Context, network string) {
	first, err := newAudience(g.networks(ctx), "")
	if err != nil || network == "" || network == first.network {
		return
	}
	// The rule knows which name outranks which: a key for CI, for example, outranks the setting. These signs raise no
	// doubts, so it asks for no repository and cannot fail.
	named, _ := audiencerule.Decide(first.network, g.namingSigns(), nil)
	if named.Refuses || network == publicNetwork { // the name public refuses nothing
		g.warn("the running node stays in the network %s; for %s, add --network to each command if the node has joined it, "+
			"or else use another data directory", first.network, network)
	}
}

// A signSaver records signs for the running node of home.
type signSaver func(home string, signs []audiencerule.Sign) error

// leaveSigns saves the signs of start for the running node, if there are any and its first network is open.
func (g *global) leaveSigns(ctx context.Context, c *api.Client, start audiencerule.Start, save signSaver) error {
	if start.IsZero() {
		return nil
	}
	first, err := newAudience(g.networks(ctx), "")
	if err != nil || first.private {
		return err
	}
	signs := start.Request(first.network, func() bool {
		found, _ := hasLogEntry(ctx, c.In(first.network), func(e api.LogEntry) bool { return e.Type == "release" })
		return found // if the log is unreadable, the sign stays
	})
	if len(signs) == 0 {
		return nil
	}
	// A restart leaves the node as old as it was if it runs in a container, or from another path.
	if err := requireRevision(ctx, c, revision.Oldest); errors.Is(err, errOlderNode) {
		g.warn("%v, and may still publish pushes to %s", errOlderNode, first)
	}
	if slices.ContainsFunc(signs, func(s audiencerule.Sign) bool { return s.Kind == audiencerule.Empty }) {
		g.warn("%s is empty, so the running node now refuses to publish to %s, also for other jobs; "+
			"if they mean that network, they need --network %s", start.Empty, first, first.network)
	}
	if err := save(g.home, signs); err != nil {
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
	invited := members.InvitedTo(text)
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
