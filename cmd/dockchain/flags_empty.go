package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/typed"
)

// A script passes an empty value when its variable or secret is missing. Mostly that selects the default. This file
// finds the exceptions, where the default reaches more people than a real value would.

// emptyFlag returns the first of the named flags that was given an empty value, as "--name", or "".
func emptyFlag(cmd *cobra.Command, names ...string) string {
	for _, name := range names {
		f := cmd.Flags().Lookup(name)
		if f == nil || !f.Changed {
			continue
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if slices.ContainsFunc(values, isEmptyValue) {
			return "--" + name
		}
	}
	return ""
}

func isEmptyValue(s string) bool { return typed.Word(s) == "" }

func (g *global) isEnvEmpty(name string) bool {
	value, isSet := g.env(name)
	return isSet && isEmptyValue(value)
}

const invitationSetting = "the setting invitation"

// emptyInvitation names the variable or setting that gives an empty invitation, or returns "".
func (g *global) emptyInvitation() string {
	switch {
	case g.isEnvEmpty(invitationEnv):
		return invitationEnv
	case g.file.has("invitation") && isEmptyValue(g.file.text("invitation")):
		return invitationSetting
	}
	return ""
}

// readEmptyFlags rejects the flags that need a value, and sets g.emptyAudienceFlag and g.givenNetwork. It must run
// before settings and defaults fill in the flags.
func (g *global) readEmptyFlags(cmd *cobra.Command) error {
	g.command = g.commands[cmd]
	if f := cmd.Flags().Lookup("network"); f != nil && f.Changed {
		g.givenNetwork = networkName(f.Value.String())
	}
	if flag := cmp.Or(emptyFlag(cmd, "propose"), emptyFlag(cmd, g.command.nonEmptyFlags...)); flag != "" {
		return fmt.Errorf("%s is empty: give it a value, or leave it out", flag)
	}
	g.emptyAudienceFlag = emptyFlag(cmd, "network", "invitation", "home")
	if g.command.offersImages {
		g.emptyAudienceFlag = cmp.Or(g.emptyAudienceFlag, emptyFlag(cmd, "as"))
	}
	return nil
}
