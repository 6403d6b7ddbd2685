package main

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newJudgementCommand(g *global) command {
	var days int
	var end bool
	var p proposeFlag
	cmd := &cobra.Command{
		Use:   "judgement AUTHOR",
		Short: "Recommend an author as a judge of images",
		Long: `Recommend an author as a judge of images, until a date. Anyone who trusts you (dockchain trust)
then gives a little weight to what that author says about images: all authors that you recommend
add up to half a vote. AUTHOR is a short name, a name from dockchain trust, or an author id. Your
latest statement about an author applies.

The recommendation is a signed entry in your public log. Unlike dockchain vouch, it does not make
nodes keep more of the author's log. It lets nobody sign for you. dockchain standing lists whose
opinions count for you.`,
		Example: `  dockchain judgement bob
  dockchain judgement bob --days 30
  dockchain judgement bob --end`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if days < 1 || days > 3650 {
				return &usageError{err: errors.New("--days: must be from 1 to 3650"), command: cmd.CommandPath()}
			}
			until := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, days)
			if end {
				until = time.Now().UTC()
			}
			what := "trusting the judgement of " + shorten(args[0], 80)
			return g.appendOrPropose(cmd.Context(), p, what, func(ctx context.Context, c *api.Client) (api.Said, error) {
				return c.TrustJudgement(ctx, api.JudgementRequest{Author: args[0], Until: until, Way: p.mode()})
			})
		},
	}
	p.addFlag(cmd)
	cmd.Flags().IntVar(&days, "days", 365, "`number`: days until it expires")
	cmd.Flags().BoolVar(&end, "end", false, "withdraw it now")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		args:    []nameKind{shortAuthor},
		ids:     idLookup{args: firstArg, purpose: api.ToSign},
		spinner: true,
	})
}
