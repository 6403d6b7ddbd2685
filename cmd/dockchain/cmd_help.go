package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

// newHelpCommand returns cobra's help command, changed to reject unknown commands and to default to the short help.
func newHelpCommand(root *cobra.Command) command {
	root.InitDefaultHelpCmd()
	help := takeBuiltIn(root, "help")
	help.ValidArgsFunction = completeHelp
	help.Short = "Explain a command or a topic"
	help.Long = "Explain a command or a topic. Without a name it lists the commands that people need first."
	help.Example = "  dockchain help publish\n  dockchain help all"
	help.Args = func(_ *cobra.Command, args []string) error {
		if c, rest, err := root.Find(args); err == nil && len(rest) > 0 && c.HasSubCommands() {
			return fmt.Errorf("unknown command %q for %q", rest[0], c.CommandPath())
		}
		return nil
	}
	explain := help.Run
	help.Run = nil
	help.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return printShortHelp(root)
		}
		explain(cmd, args)
		return nil
	}
	return help
}

func newCompletionCommand(root *cobra.Command) command {
	root.InitDefaultCompletionCmd()
	return takeBuiltIn(root, "completion")
}
