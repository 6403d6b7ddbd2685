package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/typed"
)

// A script passes an empty value when its variable or secret is missing. Mostly that selects the default. This file
// has the exceptions, where the default reaches more people than a real value would.

const invitationEnv = "DOCKCHAIN_INVITATION"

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

// emptyInvitation names the variable or setting that gives an empty invitation, or returns "".
func (g *global) emptyInvitation() string {
	switch {
	case g.isEnvEmpty(invitationEnv):
		return invitationEnv
	case g.file.Invitation != nil && isEmptyValue(*g.file.Invitation):
		return "the setting invitation"
	}
	return ""
}

// readEmptyFlags rejects the flags that need a value, and sets g.emptyAudienceFlag. It must run before defaults
// replace empty values.
func (g *global) readEmptyFlags(cmd *cobra.Command) error {
	g.command = g.commands[cmd]
	if flag := cmp.Or(emptyFlag(cmd, "propose"), emptyFlag(cmd, g.command.nonEmptyFlags...)); flag != "" {
		return fmt.Errorf("%s is empty: give it a value, or leave it out", flag)
	}
	g.emptyAudienceFlag = emptyFlag(cmd, "network", "invitation", "home")
	if g.command.offersImages {
		g.emptyAudienceFlag = cmp.Or(g.emptyAudienceFlag, emptyFlag(cmd, "as"))
	}
	return nil
}

// checkEmptyValues returns an error if a is an open network that an empty value may have chosen.
func (g *global) checkEmptyValues(a audience) error {
	c := g.command
	isNamed := g.networkFlag != "" || g.ciKey != ""
	if a.private || isNamed || !c.signs.confirmsAudience() || c.changesKeys || c.revokes {
		return nil
	}
	cause := g.emptyAudienceFlag // no setting overrides it, because a real value would outrank the setting
	// The node guards other open networks.
	if c.offersImages && a.network == publicNetwork && !g.isNamedBySetting(a.network) {
		cause = cmp.Or(cause, g.emptyInvitation())
	}
	if cause != "" {
		return &nameError{
			&usageError{err: fmt.Errorf("%s is empty, so this would reach %s", cause, a)},
			"give it a value, remove it, or choose that audience with --network " + a.network,
		}
	}
	for _, name := range []string{"DOCKCHAIN_HOME", "DOCKCHAIN_NETWORK"} {
		if c.offersImages && g.isEnvEmpty(name) {
			g.warn("%s is empty, and is ignored", name)
		}
	}
	return nil
}

// isNamedBySetting reports whether the setting default_network or network names this network.
func (g *global) isNamedBySetting(network string) bool {
	name, _ := g.env("DOCKCHAIN_NETWORK")
	if name == "" && g.file.Network != nil {
		name = *g.file.Network
	}
	return g.defaultNetwork() == network || strings.EqualFold(typed.Word(name), network)
}

// emptySetting returns node.Config.EmptySetting for a node that starts with cfg.
func (g *global) emptySetting(cfg node.Config) string {
	switch {
	case strings.EqualFold(cfg.Network, publicNetwork) || g.ciKey != "":
		return ""
	case cfg.Network != "" && g.emptyAudienceFlag != "--invitation":
		return g.missingInvitation(cfg)
	}
	return cmp.Or(g.missingInvitation(cfg), g.emptyAudienceFlag)
}

// missingInvitation is emptyInvitation, unless a source that outranks it gave cfg an invitation.
func (g *global) missingInvitation(cfg node.Config) string {
	if cfg.Invitation != "" {
		return ""
	}
	return g.emptyInvitation()
}

// tempNodeEmptySetting returns node.Config.EmptySetting for a temporary node. In an existing data directory of the
// public network it is empty, because checkEmptyValues covers that case.
func (g *global) tempNodeEmptySetting(cfg node.Config) string {
	networks, _ := node.NetworksIn(cfg.Home) // opening the node reports the error
	if cfg.HasAuthor() && len(networks) > 0 && networks[0].Network == publicNetwork {
		return ""
	}
	return g.emptySetting(cfg)
}

// offlineEmptySetting returns node.Config.EmptySetting for an offline command. It matters only if the command creates
// the author, and so chooses the first network. Offline commands ignore the invitation, as if it were empty.
func (g *global) offlineEmptySetting(cfg node.Config) string {
	if cfg.HasAuthor() {
		return ""
	}
	_, isInEnv := g.env(invitationEnv)
	if (isInEnv || g.file.Invitation != nil) && cfg.Network == "" && g.ciKey == "" {
		return "the invitation"
	}
	return g.emptySetting(cfg)
}
