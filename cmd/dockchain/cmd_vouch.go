package main

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newVouchCommand(g *global) command {
	var days int
	var end bool
	var p proposeFlag
	cmd := &cobra.Command{
		Use:   "vouch AUTHOR",
		Short: "Vouch for an author, so that nodes keep more of their log",
		Long: `Vouch for an author until a date. Nodes keep more of an author's log for each person who vouches,
if their users gave that person a short name. AUTHOR is a short name (dockchain alias) or an
author id. Your latest statement about an author applies, so you can extend a vouch or end it.`,
		Example: `  dockchain vouch alice
  dockchain vouch alice --days 30
  dockchain vouch alice --end`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if days < 1 || days > 3650 {
				return &usageError{err: errors.New("--days: must be from 1 to 3650"), command: cmd.CommandPath()}
			}
			until := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, days)
			if end {
				until = time.Now().UTC()
			}
			return g.appendOrPropose(cmd.Context(), p, "vouching for "+shorten(args[0], 80), func(ctx context.Context, c *api.Client) (api.Said, error) {
				return c.Vouch(ctx, api.VouchRequest{Author: args[0], Until: until, Way: p.mode()})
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
