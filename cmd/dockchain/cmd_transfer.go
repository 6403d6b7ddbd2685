package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newTransferCommand(g *global) command {
	req := api.TransferRequest{}
	var p proposeFlag
	cmd := &cobra.Command{
		Use:   "transfer me/REPO --to AUTHOR",
		Short: "Transfer a repository to another author",
		Long: `Transfer a repository's name to another author, who accepts it with dockchain accept. From then
on, the old name leads to the new author, and your new releases under it do not count.

The tags do not move. Your earlier releases stay valid under the old name, and only you can revoke
them. The new author takes a tag over by releasing it again.

Only the first transfer counts, and you cannot undo it. The new author can transfer the repository
back to you.`,
		Example: `  dockchain transfer me/app --to alice`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if req.To == "" {
				return &usageError{err: errors.New("--to AUTHOR is missing: the new owner"), command: cmd.CommandPath()}
			}
			req.Name, req.Way = args[0], p.mode()
			return g.appendOrPropose(cmd.Context(), p, "transferring "+shorten(req.Name, 80), func(ctx context.Context, c *api.Client) (api.Said, error) {
				return c.Transfer(ctx, req)
			})
		},
	}
	p.addFlag(cmd)
	cmd.Flags().StringVar(&req.To, "to", "", "`author`: the new owner, by short name or author id")
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		args:      []nameKind{shortAuthor},
		nameFlags: []string{"to"},
		check:     checkSoleImage,
		ids:       idLookup{flags: []string{"to"}, purpose: api.ToSign},
		spinner:   true,
	})
}

func newAcceptCommand(g *global) command {
	var p proposeFlag
	cmd := &cobra.Command{
		Use:   "accept AUTHOR/REPO",
		Short: "Accept a repository from another author",
		Long: `Accept a repository that its author gave you with dockchain transfer. It keeps its name under
yours: alice/app becomes me/app. Anyone who asks for alice/app is led to you.

The tags do not move: they remain the former owner's releases, which you cannot revoke. To take a
tag over, fetch it, and publish the digest that fetch prints:

  dockchain fetch alice/app:1.0
  dockchain publish blobs:DIGEST --as me/app:1.0

Both names then lead to your release.`,
		Example: `  dockchain accept alice/app`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := g.appendOrPropose(cmd.Context(), p, "accepting "+shorten(args[0], 80), func(ctx context.Context, c *api.Client) (api.Said, error) {
				return c.AcceptRepository(ctx, api.AcceptRequest{Name: args[0], Way: p.mode()})
			})
			if err == nil {
				g.noteTagTakeover(args[0])
			}
			return err
		},
	}
	p.addFlag(cmd)
	return declare(cmd, inDefaultNetwork, signsPublicly, traits{
		args:    []nameKind{shortImage},
		check:   checkSoleImage,
		ids:     idLookup{args: firstArg},
		spinner: true,
	})
}

// noteTagTakeover prints how to release the tags of the accepted repository name, AUTHOR/REPO, again.
func (g *global) noteTagTakeover(name string) {
	_, repo, _ := strings.Cut(name, "/")
	g.ui.note("its tags remain the former owner's releases; to take one over:")
	g.ui.note("  dockchain fetch %s:TAG", name)
	g.ui.note("  dockchain publish blobs:DIGEST --as me/%s:TAG", repo)
}
