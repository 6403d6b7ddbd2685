package main

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// defaultNetwork returns the setting default_network, or "" if it is not set. It has no flag of its
// own, because --network overrides it.
func (g *global) defaultNetwork() string {
	name, _ := g.env(defaultNetworkEnv)
	return networkName(cmp.Or(name, g.file.DefaultNetwork))
}

// applyDefaultNetwork chooses the default network, unless --network or an argument has chosen one.
// If the node is not in that network, the command fails: it must not fall back to a public one.
func (g *global) applyDefaultNetwork(cmd *cobra.Command, args []string) {
	c := g.commands[cmd]
	if c.signs != signsNothing {
		args = c.ids.read(cmd, args).values // a link in a text must not make that text public
	}
	if g.network != "" || c.scope == onWholeNode || slices.ContainsFunc(args, isOpenLink) {
		return
	}
	if g.network = g.defaultNetwork(); g.network != "" && c.notesDefault != nil {
		c.notesDefault(cmd)
	}
}

// noteRuleNetwork warns that a trust rule in the default network does not cover the node's first network.
func (g *global) noteRuleNetwork(cmd *cobra.Command) {
	if all := g.networks(cmd.Context()); len(all) > 0 && all[0].Name != g.network {
		g.ui.note("This rule applies in %s, your default network. For pulls whose names do not start with %[1]s/, "+
			"add --network %s.", g.network, all[0].Name)
	}
}

// isOpenLink reports whether arg is a magnet link that does not belong to a private network. Links of private networks
// are recognizable because they name their network.
func isOpenLink(arg string) bool {
	return isLink(arg) && api.NetworkOfLink(arg) == ""
}

// noteDefaultNetwork warns that the network that the user has just created or joined is not the default for commands.
// It also lists the repositories for which docker push still publishes to the node's first network.
func (g *global) noteDefaultNetwork(ctx context.Context, added api.Joined) {
	first, err := newAudience(g.networks(ctx), "")
	if err != nil || added.First || added.Existed {
		return
	}
	if current := cmp.Or(g.defaultNetwork(), first.network); current != added.Name {
		g.ui.note("Commands such as publish still use the network %s. For %s, add --network %[2]s, "+
			"or run: dockchain config set default_network %[2]s", current, added.Name)
	}
	err = g.withData(ctx, func(c *api.Client) error {
		repos, err := c.In("").Repos(ctx)
		for _, r := range repos {
			if r.PublishOnPush {
				g.ui.note("Pushes to %s are still published to %s.", r.Name, first)
			}
		}
		return err
	})
	if err != nil {
		g.ui.note("Cannot check which repositories publish on push: %v", err)
	}
}
