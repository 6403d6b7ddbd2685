package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// errNoQuorum means that a log lacks enough recent witness cosignatures.
var errNoQuorum = errors.New("too few witnesses have seen this recently")

func newWitnessCheckCommand(g *global) command {
	cmd := &cobra.Command{
		Use:   "check IMAGE|AUTHOR",
		Short: "Show which witnesses saw a release or a log",
		Long: `Show which witnesses of the node's policy have seen an image's release, or an author's log, when,
and whether they are enough. IMAGE is a name or a magnet link. AUTHOR is me, a short name
(dockchain alias) or an author id. If they are not enough, a running node asks them now. If they
still are not, the exit code is 12.`,
		Example: `  dockchain witness check alice/debian:12
  dockchain witness check me -o json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runWitnessCheck(cmd.Context(), g, args[0]) },
	}
	return declare(cmd, onWholeNode, signsNothing, traits{
		args:     []nameKind{shortEither},
		complete: offerImages,
		spinner:  true,
	})
}

func runWitnessCheck(ctx context.Context, g *global, target string) error {
	return g.withData(ctx, func(c *api.Client) error {
		res, err := c.Sighting(ctx, target)
		if err == nil && !res.Policy {
			err = api.ErrNoPolicy
		}
		if err == nil {
			err = g.ui.print(witnessCheckView(res))
		}
		if err == nil && !res.Quorum {
			err = errNoQuorum
		}
		if err != nil {
			return fmt.Errorf("checking the witnesses of %s: %w", shorten(target, 80), err)
		}
		return nil
	})
}

func witnessCheckView(s api.Sighted) view {
	v := view{value: s, list: anyList(s.Witnesses), header: []string{"WITNESS", "COSIGNED", "KEY"}}
	for _, w := range s.Witnesses {
		at := "-"
		if w.Time != nil {
			at = w.Time.UTC().Format(time.RFC3339)
			v.names = append(v.names, oneLine(w.Name))
		}
		v.rows = append(v.rows, []string{oneLine(w.Name), at, w.Key})
	}
	what := "the log of " + s.Author
	if s.Entry != nil {
		what = "entry " + strconv.FormatUint(*s.Entry, 10) + " of " + what
	}
	v.lines = []string{what + ", which has " + strconv.FormatUint(s.LogSize, 10) + " entries here", oneLine(s.Why)}
	return v
}
