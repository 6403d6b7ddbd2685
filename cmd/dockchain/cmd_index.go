package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newIndexCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:     "index",
		Short:   "Manage the search index",
		Example: `  dockchain index rebuild`,
	}, newIndexRebuildCommand(g))
}

func newIndexRebuildCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "rebuild",
		Short:   "Rebuild the search index from the logs",
		Long:    `Rebuild the search index from the logs. This loses nothing.`,
		Example: `  dockchain index rebuild`,
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runIndexRebuild(cmd.Context(), g) },
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{})
}

// reindexResult is the JSON output of "index rebuild".
type reindexResult struct {
	Entries int `json:"entries"`
}

func runIndexRebuild(ctx context.Context, g *global) error {
	return g.withData(ctx, func(c *api.Client) error {
		show, stop := g.ui.progress()
		n, err := c.RebuildIndex(ctx, show)
		stop()
		if err != nil {
			return fmt.Errorf("rebuilding the index: %w", err)
		}
		return g.ui.print(reindexView(n))
	})
}

func reindexView(n int) view {
	text := strconv.Itoa(n)
	return view{value: reindexResult{n}, names: []string{text}, lines: []string{"read " + text + " of the ledger's entries"}}
}
