package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

type inviteOptions struct {
	req     api.InviteRequest
	expires time.Duration
	proposeFlag
}

func newNetworkInviteCommand(g *global) command {
	var o inviteOptions
	cmd := &cobra.Command{
		Use:   "invite NAME",
		Short: "Invite somebody to a network that you founded",
		Long: `Invite somebody, and print the invitation. Send it as you would send a password: whoever has it is
that member. It is printed only once, and works on any number of machines.

All members know the newcomer's images as NAME/REPO:TAG. With --read-only, the member can fetch and
seed, but not publish; use that for CI runners and clusters. With --expires, the membership ends by
itself; invite the same name again to renew. You can also invite a removed member again. A name with
releases stays with its author, so the member should join with the same data directory or a backup.

The invitation has up to three addresses of this node. If others reach it by another address, or
should first contact a node that is always on, name that with --at.`,
		Example: `  dockchain network invite bob
  dockchain network invite ci --read-only --expires 90d > ci.invitation
  dockchain network invite carol --network acme --at hub.acme.example:4747`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.req.Name, o.req.Way = args[0], o.mode()
			if cmd.Flags().Changed("expires") {
				o.req.Until = g.ui.now().Add(o.expires)
			}
			return runInvite(cmd.Context(), g, o)
		},
	}
	o.addFlag(cmd)
	f := cmd.Flags()
	f.BoolVar(&o.req.ReadOnly, "read-only", false, "the member cannot publish")
	f.Var((*durationValue)(&o.expires), "expires", "`time`: how long the membership lasts, such as 90d (default: until you remove it)")
	f.StringArrayVar(&o.req.At, "at", nil, "`multiaddr`: member's node to contact first, or HOST:PORT; up to three, instead of this node")
	return declare(cmd, onWholeNode, usesKeeper, traits{args: []nameKind{notAName}})
}

func runInvite(ctx context.Context, g *global, o inviteOptions) error {
	return g.withData(ctx, func(c *api.Client) error {
		err := g.chooseFoundedNetwork(ctx, c)
		if err == nil {
			_, err = g.announceAudience(ctx, c)
		}
		var res api.Invited
		if err == nil {
			res, err = c.Invite(ctx, g.network, o.req)
		}
		if err != nil {
			return fmt.Errorf("inviting %s: %w", o.req.Name, err)
		}
		if res.Proposal != "" {
			if err := o.write(res.Said); err != nil {
				return err
			}
			g.ui.note("The invitation works once the others have signed the proposal: dockchain author sign %s --key FILE", o.file)
		}
		if err := g.ui.print(view{value: res, names: []string{res.Invitation}, lines: []string{res.Invitation}, noWrap: true}); err != nil {
			return err
		}
		g.ui.note("Send this line to %s as you would send a password. It is not shown again. To use it: dockchain network join", res.Name)
		if res.NameKeptBy != "" {
			g.ui.note("%s/REPO:TAG still means the images of the author who has the name. "+
				"A new data directory publishes as %[1]s- and the end of its author's id.", res.Name)
		}
		if res.Addresses == 0 {
			g.ui.note("It has no address, because this node has not run yet. So it works only on the local network, or with --bootstrap.")
		}
		return nil
	})
}

// chooseFoundedNetwork sets g.network to the private network whose members the command manages. Unless --network names
// one, it prefers a network that this node created.
func (g *global) chooseFoundedNetwork(ctx context.Context, c *api.Client) (err error) {
	g.network, err = g.foundedNetwork(ctx, c)
	return err
}

// foundedNetwork returns the network that "network invite" and "network rm" act on: the one given with --network, else
// the default or only private network. Networks founded by this node are preferred.
func (g *global) foundedNetwork(ctx context.Context, c *api.Client) (string, error) {
	if g.network != "" {
		return g.network, nil
	}
	all, err := c.Networks(ctx)
	if err != nil {
		return "", err
	}
	all = slices.DeleteFunc(all, func(n api.Network) bool { return !n.Private })
	if own := slices.DeleteFunc(slices.Clone(all), func(n api.Network) bool { return n.May != "invite" }); len(own) > 0 {
		all = own
	}
	var names []string
	for _, n := range all {
		names = append(names, n.Name)
	}
	if name := g.defaultNetwork(); slices.Contains(names, name) {
		return name, nil
	}
	switch len(names) {
	case 0:
		return "", &usageError{
			err:     errors.New("this node is in no private network; create one with dockchain network create NAME"),
			command: "dockchain network",
		}
	case 1:
		return names[0], nil
	}
	return "", &usageError{err: fmt.Errorf("this node is in %s; choose one with --network NAME", strings.Join(names, " and ")), command: "dockchain network"}
}
