package main

import (
	"errors"
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// harmlessIfEmpty lists the flags that may be empty, as FLAG or as COMMAND --FLAG, by the reason.
var harmlessIfEmpty = map[string][]string{
	"the command rejects it later": {
		"color", "output", "config", "predicate", "attest --for", "attest --trustees", "disclose --to", "transfer --to",
		"disclose --journal", "disclose --since", "file", "format", "key", "key-of",
	},
	"it only describes what is signed": {
		"title", "description", "label", "readme", "reason", "comment", "endorse --as", "type", "media-type", "quota",
		"openpgp", "openpgp-signature",
	},
	"the same people get the result":       {"keeper", "platform", "at", "passphrase-file"},
	"the command does less":                {"sign-again", "elsewhere", "mute", "unmute"},
	"it names the one rule without a role": {"trust unrequire --as"},
}

// Every flag of a command that signs or deletes is rejected when empty, keeps the command out of open networks, or is
// known to be harmless.
func TestEmptyFlagsWidenNothing(t *testing.T) {
	t.Parallel()
	deleting := []string{"rm", "gc", "unpin", "block", "leave", "unrequire", "restore", "repair"}
	for name, c := range declaredCommands(t) {
		if c.signs == signsNothing && c.Flag("propose") == nil && !slices.Contains(deleting, c.Name()) {
			continue
		}
		c.InheritedFlags() // adds them to Flags
		c.Flags().VisitAll(func(f *pflag.Flag) {
			isRefused := refusesEmpty(t, c, f)
			if f.Name == "home" || f.Name == "network" {
				mustGoOn := !c.signs.confirmsAudience() || c.changesKeys || c.revokes
				if isRefused == mustGoOn {
					t.Errorf("%s --%s '': refused is %t", name, f.Name, isRefused)
				}
			} else if !isRefused && !isHarmlessIfEmpty(name, f.Name) {
				t.Errorf("%s --%s may be empty: add it to nonEmptyFlags or to harmlessIfEmpty", name, f.Name)
			}
		})
	}
}

func refusesEmpty(t *testing.T, c command, f *pflag.Flag) bool {
	defer func() { f.Changed = false }()
	g := &global{ui: newUI(t.Output(), t.Output()), env: noEnv, commands: map[*cobra.Command]command{c.Command: c}}
	err := errors.Join(
		c.Flags().Set(f.Name, ""),
		g.readEmptyFlags(c.Command),
		g.checkStatement(audience{network: publicNetwork}),
	)
	return err != nil
}

func isHarmlessIfEmpty(command, flag string) bool {
	for _, flags := range harmlessIfEmpty {
		if slices.Contains(flags, flag) || slices.Contains(flags, command+" --"+flag) {
			return true
		}
	}
	return false
}
