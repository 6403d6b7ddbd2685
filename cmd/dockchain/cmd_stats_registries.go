package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

type registriesOptions struct {
	days  int
	daily bool
	site  bool
}

func newStatsRegistriesCommand(g *global) command {
	o := registriesOptions{days: 30}
	cmd := &cobra.Command{
		Use:   "registries",
		Short: "Show pulls by registry, and the traffic that was saved",
		Long: `Show pulls through this node, by registry: the number of pulls, how many of them contacted the
registry, and how many bytes came from the registry, from neighbours and other peers, and from
this disk. SAVED is the traffic that the registry did not have to send.

Images of authors need no registry, and are listed as "dockchain". Days start at midnight UTC and
are kept for a year. With --site the figures are sums over all members of the node's site.`,
		Example: `  dockchain stats registries
  dockchain stats registries --days 7 --daily
  dockchain stats registries --site --days 7
  dockchain stats registries --days 1 -o json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runStatsRegistries(cmd.Context(), g, o) },
	}
	f := cmd.Flags()
	f.IntVar(&o.days, "days", o.days, "`number`: days to count, including today")
	f.BoolVar(&o.daily, "daily", false, "list each day separately")
	f.BoolVar(&o.site, "site", false, "add up the pulls through all members of the site")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{spinner: true})
}

// maxDays is the number of days of pull statistics that a node retains.
const maxDays = 366

func runStatsRegistries(ctx context.Context, g *global, o registriesOptions) error {
	if o.days < 1 || o.days > maxDays {
		return &usageError{err: fmt.Errorf("--days %d: must be from 1 to %d", o.days, maxDays), command: "dockchain stats registries"}
	}
	from := g.ui.now().UTC().AddDate(0, 0, 1-o.days).Format(time.DateOnly)
	req := api.FiguresRequest{From: from, Daily: o.daily}
	if o.site {
		return g.withNode(ctx, func(c *api.Client) error {
			list, silent, err := c.SiteFigures(ctx, req)
			if err != nil {
				return fmt.Errorf("reading the statistics of the site: %w", err)
			}
			if err := g.ui.print(registriesView(list, o.daily)); err != nil {
				return err
			}
			g.ui.noteUnresponsive(silent)
			g.ui.noteRateLimits(ctx, c)
			return nil
		})
	}
	return g.withData(ctx, func(c *api.Client) error {
		list, err := c.Savings(ctx, req)
		if err != nil {
			return fmt.Errorf("reading the statistics: %w", err)
		}
		if err := g.ui.print(registriesView(list, o.daily)); err != nil {
			return err
		}
		g.ui.noteRateLimits(ctx, c)
		return nil
	})
}

func registriesView(list []api.RegistryFigures, daily bool) view {
	v := view{
		value: list, list: anyList(list), emptyHint: "no pulls through the registry in this time",
		header: []string{"REGISTRY", "PULLS", "ASKED", "FROM IT", "NEIGHBOURS", "OTHER PEERS", "DISK", "SAVED"},
	}
	if daily {
		v.header = append([]string{"DAY"}, v.header...)
	}
	for _, r := range list {
		v.names = append(v.names, r.Registry)
		row := []string{
			r.Registry, formatCount(r.Pulls), formatCount(r.Asked), units.Bytes(r.FromUpstream), units.Bytes(r.FromNeighbours),
			units.Bytes(r.FromPeers - r.FromNeighbours), units.Bytes(r.FromDisk), units.Bytes(r.Saved),
		}
		if daily {
			row = append([]string{r.Day}, row...)
		}
		v.rows = append(v.rows, row)
	}
	return v
}
