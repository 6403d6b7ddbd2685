package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/internal/units"
	"github.com/dockchains/dockchain/node/api"
)

func newEventsCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:   "events",
		Short: "Show registry notifications that could not be used or sent",
		Long: `Show registry notifications that this node kept because of a problem. odd lists notifications from
registries that could not be understood. dead lists notifications of the node's own registry that
an endpoint did not accept in time. -o json includes the notifications themselves. To change how
many are kept, see dockchain help notifications.`,
		Example: `  dockchain events odd
  dockchain events dead -o json`,
	},
		newStoredEventsCommand(g, api.OddEvents, "List notifications that could not be understood"),
		newStoredEventsCommand(g, api.DeadEvents, "List notifications that an endpoint did not accept"),
	)
}

func newStoredEventsCommand(g *global, kind, short string) command {
	var limit int
	cmd := &cobra.Command{
		Use:     kind,
		Short:   short,
		Example: "  dockchain events " + kind + "\n  dockchain events " + kind + " --limit 0 -o jsonl",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if limit < 0 {
				return &usageError{err: fmt.Errorf("--limit %d: must be 0 or more", limit), command: "dockchain events " + kind}
			}
			return g.withData(cmd.Context(), func(c *api.Client) error {
				list, err := listStoredEvents(cmd.Context(), c, kind, limit)
				if err != nil {
					return fmt.Errorf("reading the stored notifications: %w", err)
				}
				return g.ui.print(storedEventsView(list))
			})
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 50, "`number`: maximum events to list, oldest first; 0 for all")
	return declare(cmd, onWholeNode, signsNothing, traits{spinner: true})
}

// listStoredEvents pages through the stored events of a kind and returns up to limit of them, or all if limit is 0.
func listStoredEvents(ctx context.Context, c *api.Client, kind string, limit int) ([]api.KeptEvent, error) {
	list := []api.KeptEvent{}
	req := api.KeptEventsRequest{Kind: kind}
	for {
		if limit > 0 {
			req.Limit = limit - len(list)
		}
		page, err := c.KeptEvents(ctx, req)
		if err != nil {
			return nil, err
		}
		list = append(list, page.Events...)
		if page.Next == "" || (limit > 0 && len(list) >= limit) {
			return list, nil
		}
		req.After = page.Next
	}
}

func storedEventsView(list []api.KeptEvent) view {
	v := view{value: list, list: anyList(list), header: []string{"WHEN", "ENDPOINT", "BYTES", "WHY"}, emptyHint: "no notification was rejected or given up"}
	for _, e := range list {
		v.names = append(v.names, e.ID)
		v.rows = append(v.rows, []string{formatTimestamp(e.At), orDash(e.Endpoint), units.Bytes(int64(len(e.Event))), e.Reason})
	}
	return v
}
