package main

import (
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// addCompletions completes the values of the flags of cmd and its subcommands.
func addCompletions(cmd *cobra.Command) {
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

// completeKeys completes every argument as a key of the configuration.
func completeKeys(_ *cobra.Command, _ []string, prefix string) (words []string, _ cobra.ShellCompDirective) {
	for _, k := range newConfigKeys() {
		words = append(words, k.String())
	}
	return completeFrom(words, prefix)
}

// completeKey completes only the first argument as a key.
func completeKey(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return completeKeys(cmd, args, prefix)
}

// completeKeyAndValue completes a key, and then its value.
func completeKeyAndValue(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return completeKey(cmd, args, prefix)
	}
	switch k, err := newConfigKeys().lookup(args[0]); {
	case err != nil:
		return nil, cobra.ShellCompDirectiveNoFileComp
	case k.isPath():
		return nil, cobra.ShellCompDirectiveDefault
	case k.typ == reflect.TypeFor[bool](), k.typ == reflect.TypeFor[*bool]():
		return completeFrom([]string{"true", "false"}, prefix)
	default:
		return completeFrom(flagChoices(k.placeholder()), prefix)
	}
}

func completeFrom(words []string, prefix string) ([]string, cobra.ShellCompDirective) {
	words = slices.DeleteFunc(words, func(w string) bool { return !strings.HasPrefix(w, prefix) })
	return words, cobra.ShellCompDirectiveNoFileComp
}
