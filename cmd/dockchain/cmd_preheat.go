package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newPreheatCommand(g *global) *cobra.Command {
	var req api.PreheatRequest
	cmd := &cobra.Command{
		Use:   "preheat IMAGE...",
		Short: "Have the members of your site fetch images before a rollout",
		Long: `Have the members of your site fetch images before anybody pulls them. The command shows the progress
of each member, and ends when all of them have the images or cannot get them. The site takes one copy
from the registry, and pulls of clients go first.

Members use their own logins, rules and storage quota, and fetch the image for their own platform.
A member that runs with --accept-preheat=false fetches nothing.

If only some members got all images, the exit code is 3.`,
		Example: `  dockchain preheat registry.team.example/api:1.4 --site
  dockchain preheat postgres:17 alice/app:1.0 --members web-1,web-2 --load`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !req.Site && len(req.Members) == 0 {
				return &usageError{err: fmt.Errorf("add --site for all members of your site, or --members for some"), command: "dockchain preheat"}
			}
			req.Images = args
			return runPreheat(cmd.Context(), g, req)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&req.Site, "site", false, "fetch on all members of the site, this node included")
	f.StringSliceVar(&req.Members, "members", nil, "`name,…`: fetch on these machines only (dockchain status --site lists them)")
	f.BoolVar(&req.Load, "load", false, "also load the images into Docker")
	f.StringVar(&req.Platform, "platform", "", "`os/arch[/variant]`: the only platform to fetch (default: that of each member)")
	cmd.MarkFlagsMutuallyExclusive("site", "members")
	return cmd
}

func runPreheat(ctx context.Context, g *global, req api.PreheatRequest) error {
	return g.withNode(ctx, func(c *api.Client) error {
		g.ui.layers = true // a bar for each member
		show, stop := g.ui.progress()
		all, err := c.Preheat(ctx, req, show)
		stop()
		if err != nil {
			return fmt.Errorf("asking the members of the site: %w", err)
		}
		if err := g.ui.print(preheatedView(g.ui, all)); err != nil {
			return err
		}
		return preheatError(all)
	})
}

// preheatError returns an error if any node failed to download an image that "dockchain preheat" asked it for. The
// error wraps errPartial if only some downloads failed.
func preheatError(all []api.Preheated) error {
	failed := 0
	for _, p := range all {
		if p.State != api.FetchDone {
			failed++
		}
	}
	switch failed {
	case 0:
		return nil
	case len(all):
		return &api.Error{Code: all[0].Code, Message: cmp.Or(all[0].Why, "no member got the image")}
	}
	return fmt.Errorf("%w: %d of %d fetches failed", errPartial, failed, len(all))
}

func preheatedView(u *ui, all []api.Preheated) view {
	v := view{value: all, list: anyList(all), header: []string{"MEMBER", "IMAGE", "STATE", "SIZE", "TOOK", "WHY"}}
	for _, p := range all {
		name := cmp.Or(p.Name, p.Peer)
		v.names = append(v.names, name)
		size, took := "-", "-"
		if p.State == api.FetchDone {
			size, took = units.Bytes(p.Size), units.Duration(time.Duration(p.Seconds*float64(time.Second)))
		}
		v.rows = append(v.rows, []string{name, u.truncateForPipe(p.Image, 60), p.State, size, took, orDash(p.Why)})
	}
	return v
}
