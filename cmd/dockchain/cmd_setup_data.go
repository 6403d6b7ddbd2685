package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
)

func newSetupDataCommand(g *global) command {
	user, trust := 65534, ""
	cmd := &cobra.Command{
		Use:   "data DIRECTORY",
		Short: "Create a data directory for a node of another user",
		Long: `Create the data directory for a node that runs as another user; run this as root. Docker and
Kubernetes create folders for containers that only root can write to, and the node in the
container image runs as nobody.

If the folder contains another user's files, it is left unchanged, and the command fails.

With --trust, trust.toml becomes a link to a file that you manage elsewhere. An existing file is
kept as trust.toml.old. If you remove the linked file, the node has no rules.`,
		Example: `  dockchain setup data /var/lib/dockchain`,
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			dir := g.expandPath(args[0])
			if err := setup.DataDirectory(dir, user); err != nil {
				return fmt.Errorf("creating a data directory: %w", err)
			}
			if trust == "" {
				return nil
			}
			if err := setup.LinkTrust(dir, g.expandPath(trust)); err != nil {
				return fmt.Errorf("linking trust.toml: %w", err)
			}
			return nil
		},
	}
	cmd.Flags().IntVar(&user, "user", user, "`number`: user and group id of the node")
	cmd.Flags().StringVar(&trust, "trust", "", "`file`: people and rules for the node")
	return declare(cmd, onWholeNode, signsNothing, traits{args: []nameKind{notAName}, complete: offerFiles})
}
