package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newFetchesCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "fetches",
		Short: "List the images that the node fetches in the background",
		Long: `List the images that the node fetches in the background, newest first. These are fetches that you
started with dockchain fetch --detach or on the web page. They continue after a restart. The node
retries until the image arrives or you cancel the fetch, even if nobody has the image now or the
disk is full. Finished fetches stay on the list for a day.`,
		Example: `  dockchain fetches
  dockchain fetches stop alice/app:1.0`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return g.withData(cmd.Context(), func(c *api.Client) error {
				list, err := c.Fetches(cmd.Context())
				if err != nil {
					return fmt.Errorf("listing fetches: %w", err)
				}
				return g.ui.print(fetchesView(g.ui, list))
			})
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{}).with(newFetchesStopCommand(g))
}

func newFetchesStopCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "stop ID|TARGET...",
		Aliases: []string{"rm"},
		Short:   "Cancel background fetches",
		Long: `Cancel background fetches and remove them from the list, by id or by target. Parts that already
arrived are kept for a while, so a later fetch can use them.`,
		Example: `  dockchain fetches stop alice/app:1.0`,
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := readTorrents(args); err != nil {
				return err
			}
			return g.withData(cmd.Context(), func(c *api.Client) error {
				return g.forEach(args, "stopping", func(which string) error { return withListHint("dockchain fetches", c.StopFetch(cmd.Context(), which)) })
			})
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args: []nameKind{bareQueued},
		ids:  idLookup{args: allArgs, areImages: true},
	})
}

// detachFetch starts a background fetch on the node and returns without waiting for it.
func (o *fetchOptions) detachFetch(ctx context.Context, g *global, target string) error {
	if o.load || o.loadAs != "" || o.export != "" || o.platform.value != "" {
		return &usageError{
			err: fmt.Errorf("--detach only downloads the image and cannot be combined with --load, --load-as, " +
				"--export or --platform; run dockchain fetch again with them when the image is here"),
			command: "dockchain fetch",
		}
	}
	return g.withNode(ctx, func(c *api.Client) error {
		full, err := g.expandName(ctx, c, bareFetched, target)
		if err != nil {
			return err
		}
		r, err := c.AskFetch(ctx, api.FetchAsked{Target: full})
		if err == nil && r.State == api.FetchFailed { // report the failure now and drop it from the list
			err = c.StopFetch(ctx, r.ID)
			if err == nil {
				err = &api.Error{Code: r.Code, Message: r.Why, Verdict: r.Verdict}
			}
		}
		if err != nil {
			return fmt.Errorf("fetching %s: %w", shorten(target, 80), err)
		}
		return g.ui.print(view{value: r, names: []string{r.ID}, lines: []string{
			"the node fetches " + shorten(r.Target, 80) + "; dockchain fetches shows its progress",
		}})
	})
}

func fetchesView(u *ui, list []api.FetchRecord) view {
	v := view{
		value: list, list: anyList(list), shortIDs: true, header: []string{"IMAGE", "STATE", "HERE", "SIZE", "RATE", "STARTED", "ID", "WHY"},
		emptyHint: "no fetches in the background; to start one: dockchain fetch --detach AUTHOR/REPO:TAG",
	}
	for _, r := range list {
		name, size, rate := r.Ref, "-", "-"
		if name == "" {
			name = r.Target
		}
		if r.Total > 0 {
			size = units.Bytes(r.Total)
		}
		if r.Rate > 0 {
			rate = units.Bytes(int64(r.Rate)) + "/s"
		}
		v.names = append(v.names, name)
		v.rows = append(v.rows, []string{
			name, r.State, units.Bytes(r.Done), size, rate, formatTimestamp(r.Started), r.ID,
			orDash(r.Why),
		})
	}
	return v
}
