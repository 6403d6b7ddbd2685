package main

import (
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newWitnessListCommand(g *global) command {
	var req api.CosignedRequest
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the logs that this node witnesses",
		Long: `List the logs that this node witnesses: the author, the number of entries in the newest checkpoint
that the node cosigned, and the time. The node cosigns only checkpoints that continue these logs.
To see more than --limit logs, continue with --after and the origin from the last line.`,
		Example: `  dockchain witness list
  dockchain witness list --limit 1000 -o jsonl`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withWitness(cmd.Context(), g, "dockchain witness list", req, func(s api.WitnessStatus) error {
				return g.ui.print(cosignedView(s.Cosigned))
			})
		},
	}
	addCosignedFlags(cmd, &req)
	return declare(cmd, onWholeNode, signsNothing, traits{spinner: true})
}

func cosignedView(logs []api.Cosigned) view {
	v := view{
		value:  logs,
		list:   anyList(logs),
		header: []string{"AUTHOR", "SIZE", "TIME", "ORIGIN"},
		emptyHint: "no cosigned logs yet; to have this node as a witness, " +
			"others add the output of dockchain witness key to their policy",
	}
	for _, c := range logs {
		v.names = append(v.names, oneLine(c.Origin))
		v.rows = append(v.rows, []string{orDash(oneLine(c.Author)), strconv.FormatUint(c.Size, 10), c.Time.UTC().Format(time.RFC3339), oneLine(c.Origin)})
	}
	return v
}
