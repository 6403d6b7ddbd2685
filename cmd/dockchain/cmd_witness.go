package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newWitnessCommand(g *global) command {
	return newGroupCommand(&cobra.Command{
		Use:   "witness",
		Short: "Manage this node as a witness, and its own witnesses",
		Long: `Manage this node as a witness of logs, and the witnesses of your own log.

A witness signs a checkpoint of a log after checking that the log only grew since the last one. An
author therefore cannot show different logs to different people unnoticed. Every node is a witness
for the logs it has. Your author asks the witnesses in the file that dockchain run
--witness-policy names, in the format of C2SP tlog-policy:

  witness alice KEY ADDRESS
  witness bob   KEY ADDRESS
  group both all alice bob
  quorum both

To get these lines, run dockchain witness key on alice's and bob's nodes.`,
		Example: `  dockchain witness key --name alice
  dockchain witness policy
  dockchain witness check alice/debian:12`,
	}, newWitnessShowCommand(g), newWitnessListCommand(g), newWitnessKeyCommand(g), newWitnessPolicyCommand(g), newWitnessCheckCommand(g))
}

func newWitnessShowCommand(g *global) command {
	var req api.CosignedRequest
	cmd := &cobra.Command{
		Use:   "show",
		Short: "Show this node's witness key, cosigned logs and policy",
		Example: `  dockchain witness show
  dockchain witness show -o json
  dockchain witness show --limit 1000 \
    --after public/l/bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runWitnessShow(cmd.Context(), g, req) },
	}
	addCosignedFlags(cmd, &req)
	return declare(cmd, onWholeNode, signsNothing, traits{spinner: true})
}

func addCosignedFlags(cmd *cobra.Command, req *api.CosignedRequest) {
	cmd.Flags().StringVar(&req.After, "after", "", "`origin`: start the list after this log")
	cmd.Flags().IntVar(&req.Limit, "limit", 100, "`logs`: maximum logs to list, up to 1000")
}

// withWitness gets the node's status as a witness, including the logs that it has cosigned, and passes it to show.
// command is the command's name, for usage errors.
func withWitness(ctx context.Context, g *global, command string, req api.CosignedRequest, show func(api.WitnessStatus) error) error {
	if req.Limit < 1 {
		return &usageError{err: fmt.Errorf("--limit %d: must be 1 or more", req.Limit), command: command}
	}
	return g.withData(ctx, func(c *api.Client) error {
		s, err := c.WitnessStatus(ctx, req)
		if err != nil {
			return fmt.Errorf("reading the node's witness data: %w", err)
		}
		return show(s)
	})
}

func runWitnessShow(ctx context.Context, g *global, req api.CosignedRequest) error {
	return withWitness(ctx, g, "dockchain witness show", req, func(s api.WitnessStatus) error { return g.ui.print(witnessView(s)) })
}

func witnessView(s api.WitnessStatus) view {
	v := view{value: s, names: []string{s.Key}}
	v.rows = [][]string{{"key", s.Key}, {"address", orDash(s.Address)}}
	for _, c := range s.Cosigned {
		v.rows = append(v.rows, []string{"cosigned", oneLine(c.Origin) + "  size " + strconv.FormatUint(c.Size, 10) + "  " + c.Time.UTC().Format(time.RFC3339)})
	}
	if s.Policy == "" {
		v.lines = []string{"no policy: this node asks no witness"}
		return v
	}
	v.lines = append([]string{"policy:"}, policyLines(s.Policy)...)
	return v
}

// policyLines splits a witness policy into indented lines for display, collapsing whitespace in each.
func policyLines(policy string) []string {
	var lines []string
	for l := range strings.Lines(policy) {
		lines = append(lines, "  "+oneLine(strings.TrimSuffix(l, "\n")))
	}
	return lines
}
