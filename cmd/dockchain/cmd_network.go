package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

func newNetworkCommand(g *global) command {
	var all bool
	cmd := &cobra.Command{
		Use:   "network",
		Short: "Manage private networks, and list their members",
		Long: `A private network is only for those whom its founder invited. Nobody else gets an image, a name or
a log from it. One node can be in the public network and in private ones at once.

Without a subcommand, the command lists the members of each network. NODES counts those that are
connected to this one.

Put a network's name before an image's name, as in docker pull localhost:5000/acme/bob/app:1.0 or
dockchain fetch acme/bob/app:1.0. Commands without an image take --network acme. Without either,
they use the network of the setting default_network, or else the node's first network.`,
		Example: `  dockchain network create acme
  dockchain network invite bob
  dockchain network join
  dockchain network
  dockchain network rm bob`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runNetworks(cmd.Context(), g, all) },
	}
	cmd.Flags().BoolVar(&all, "all", false, "also list members who were removed")
	return declare(cmd, onWholeNode, signsNothing, traits{}).with(
		newNetworkCreateCommand(g),
		newNetworkInviteCommand(g),
		newNetworkJoinCommand(g),
		newNetworkRemoveCommand(g),
		newNetworkLeaveCommand(g),
	)
}

// listedNetwork is one network, with its members, in the JSON output of the network command.
type listedNetwork struct {
	api.Network
	List []api.NetworkMember `json:"list,omitempty"`
}

func runNetworks(ctx context.Context, g *global, removedToo bool) error {
	return g.withData(ctx, func(c *api.Client) error {
		networks, err := c.Networks(ctx)
		if err != nil {
			return fmt.Errorf("listing the networks: %w", err)
		}
		var all []listedNetwork
		for _, n := range networks {
			if g.network != "" && n.Name != g.network {
				continue
			}
			one := listedNetwork{Network: n}
			if n.Private && n.State != "broken" {
				if one.List, err = c.Members(ctx, n.Name); err != nil {
					return fmt.Errorf("listing the members of %s: %w", n.Name, err)
				}
			}
			all = append(all, one)
		}
		return g.ui.print(networksView(g.ui, all, removedToo))
	})
}

func networksView(u *ui, all []listedNetwork, removedToo bool) view {
	v := view{value: all, list: anyList(all), header: []string{"NETWORK", "MEMBER", "MAY", "UNTIL", "NODES", "LAST SEEN"}}
	for _, n := range all {
		v.names = append(v.names, n.Name)
		if !n.Private {
			v.rows = append(v.rows, []string{n.Name, "anybody", "publish", "-", strconv.Itoa(n.Peers), "-"})
		} else if n.State != "member" {
			v.lines = append(v.lines, n.Name+": "+diagnosis.Membership(n.Network))
		}
		for _, m := range n.List {
			if m.State != "removed" || removedToo {
				v.rows = append(v.rows, append([]string{n.Name}, memberCells(u, m)...))
			}
		}
	}
	return v
}

func memberCells(u *ui, m api.NetworkMember) []string {
	name, may, until, seen := m.Name, m.May, "-", "never"
	if m.State != "member" {
		may = "nothing: " + m.State
	}
	if !m.Until.IsZero() {
		until = m.Until.Format(time.DateOnly)
	}
	switch {
	case m.Me:
		name, seen = name+" (you)", "now"
	case m.Online > 0:
		seen = "now"
	case !m.Seen.IsZero():
		seen = u.elapsedAgo(m.Seen)
	}
	return []string{name, may, until, strconv.Itoa(m.Online), seen}
}

// accessText describes who can join the node's network. It returns "" for the public network.
func accessText(s api.Status) string {
	switch {
	case s.Private != nil:
		return "private; " + diagnosis.Membership(*s.Private)
	case s.Network != publicNetwork && s.Network != "":
		return "open: anybody who knows the network's name can join"
	}
	return ""
}

// warnOpenNetwork warns if the node's first network has a custom name but is not private.
func (g *global) warnOpenNetwork() {
	if all, _ := membership.NetworksIn(g.home); len(all) > 0 && !all[0].Private && all[0].Name != publicNetwork {
		g.ui.note("The network %s is open: anybody who knows its name can join.", all[0].Name)
	}
}
