package main

import "github.com/spf13/cobra"

// addYesShorthand makes -y short for --yes in cmd and its subcommands.
func addYesShorthand(cmd *cobra.Command) {
	if yes := cmd.Flags().Lookup("yes"); yes != nil && yes.Shorthand == "" {
		// pflag indexes a shorthand only when its flag is added, so the flags are added again.
		local, persistent := cmd.Flags(), cmd.PersistentFlags()
		yes.Shorthand = "y"
		cmd.ResetFlags()
		cmd.Flags().AddFlagSet(local)
		cmd.PersistentFlags().AddFlagSet(persistent)
	}
	for _, sub := range cmd.Commands() {
		addYesShorthand(sub)
	}
}
