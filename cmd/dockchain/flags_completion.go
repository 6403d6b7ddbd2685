package main

import (
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// addCompletions completes what cobra does not: help topics, and the values of the flags of cmd and its subcommands.
func addCompletions(cmd *cobra.Command) {
	if cmd.Name() == "help" {
		cmd.ValidArgsFunction = completeHelp
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		if choices := flagChoices(placeholder); len(choices) > 0 { // an error means that the flag has its own completion
			_ = cmd.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(choices, cobra.ShellCompDirectiveNoFileComp))
		}
	})
	for _, sub := range cmd.Commands() {
		addCompletions(sub)
	}
}

// flagChoices returns the literal words in a placeholder such as "all|none|USER".
func flagChoices(placeholder string) []string {
	if !strings.Contains(placeholder, "|") {
		return nil
	}
	return slices.DeleteFunc(strings.Split(placeholder, "|"), func(s string) bool { return s != strings.ToLower(s) })
}

func completeHelp(help *cobra.Command, args []string, prefix string) (names []string, _ cobra.ShellCompDirective) {
	if parent, rest, err := help.Root().Find(args); err == nil && len(rest) == 0 {
		for _, c := range parent.Commands() {
			if !c.Hidden && strings.HasPrefix(c.Name(), prefix) {
				names = append(names, cobra.CompletionWithDesc(c.Name(), c.Short))
			}
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// completeConfigArgs completes keys, and the value for "config set".
func completeConfigArgs(cmd *cobra.Command, args []string, prefix string) (words []string, _ cobra.ShellCompDirective) {
	keys := newConfigKeys()
	if len(args) == 0 || cmd.Name() == "unset" {
		for _, k := range keys {
			words = append(words, k.String())
		}
	} else if k, err := keys.lookup(args[0]); err == nil && cmd.Name() == "set" && len(args) == 1 {
		switch {
		case k.isPath():
			return nil, cobra.ShellCompDirectiveDefault
		case k.typ == reflect.TypeFor[bool](), k.typ == reflect.TypeFor[*bool]():
			words = []string{"true", "false"}
		default:
			words = flagChoices(k.placeholder())
		}
	}
	return slices.DeleteFunc(words, func(w string) bool { return !strings.HasPrefix(w, prefix) }), cobra.ShellCompDirectiveNoFileComp
}
