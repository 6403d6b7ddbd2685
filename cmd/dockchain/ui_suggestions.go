package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// suggestUsage returns a suggestion for a command line that did not parse: a similar command or flag, or the usage
// line. It may return "".
func (g *global) suggestUsage(cmd *cobra.Command, err error) string {
	var name string
	if _, failed := fmt.Sscanf(err.Error(), "unknown command %q", &name); failed == nil {
		return g.suggestCommand(cmd, name)
	}
	declared, args := g.commands[cmd], cmd.Flags().Args()
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		var forCommand string
		if cmd.HasSubCommands() && len(declared.args) == 0 && len(args) > 0 { // as in logs -f
			forCommand = g.suggestCommand(cmd, args[0])
		}
		flag := typedFlag(unknown)
		return cmp.Or(forCommand, lookUpGuess(declared.flagHints, flag), lookUpGuess(outputFlagHints(), flag),
			suggestFlag(cmd, unknown.GetSpecifiedName()))
	}
	if _, ok := errors.AsType[*argCountError](err); ok {
		if declared.extraArgsHint != nil && len(args) > 1 {
			return declared.extraArgsHint(args[1:])
		}
		return "usage: " + cmd.UseLine()
	}
	return ""
}

// suggestCommand returns a suggestion for name, which is no subcommand of parent, or "".
func (g *global) suggestCommand(parent *cobra.Command, name string) string {
	word := strings.ToLower(name)
	for _, c := range parent.Commands() {
		if slices.Contains(c.SuggestFor, word) {
			return "here it is called: " + c.UseLine()
		}
	}
	if !parent.HasParent() {
		if hint := g.guessHint(parent, word); hint != "" {
			return hint
		}
	} else if (name == "ls" || name == "list") && parent.Runnable() { // the parent command prints the list
		return "here it is called: " + parent.CommandPath()
	}
	parent.SuggestionsMinimumDistance = min(2, len(name)/3) // a distance of 2 would match any two-letter word
	if near := parent.SuggestionsFor(name); len(near) > 0 {
		return "did you mean " + parent.CommandPath() + " " + strings.Join(near, ", ") + "?"
	}
	return ""
}

// suggestFlag returns "did you mean --FLAG?" for the flag closest to the unknown name, or "".
func suggestFlag(cmd *cobra.Command, name string) string {
	near, least := "", min(2, len(name)/2)+1
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.InheritedFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if d := levenshtein.ComputeDistance(name, f.Name); !f.Hidden && d < least {
				near, least = f.Name, d
			}
		})
	}
	if near == "" {
		return ""
	}
	return "did you mean --" + near + "?"
}

// unknownCommandParent returns the parent named in an "unknown command" error. It differs from cmd only for errors
// from the help command.
func unknownCommandParent(cmd *cobra.Command, err error) *cobra.Command {
	var name, path string
	if _, failed := fmt.Sscanf(err.Error(), "unknown command %q for %q", &name, &path); failed != nil {
		return cmd
	}
	if c, _, err := cmd.Root().Find(strings.Fields(path)[1:]); err == nil {
		return c
	}
	return cmd
}

// unexpectedArgError rewords cobra's "unknown command" error for a command that takes no arguments.
func unexpectedArgError(cmd *cobra.Command, err error) error {
	var name string
	if _, failed := fmt.Sscanf(err.Error(), "unknown command %q", &name); failed != nil || cmd.HasSubCommands() {
		return rewordArgCount(err)
	}
	return errors.New(cmd.CommandPath() + " takes only flags: remove " + name)
}

// argCountError is a command line with too many or too few arguments.
type argCountError struct{ want, got string }

func (e *argCountError) Error() string { return "want " + e.want + ", got " + e.got }

// argCountRegexp matches cobra's argument count errors, such as "accepts at most 1 arg(s), received 2".
var argCountRegexp = lazyregexp.New(`^(?:accepts|requires) (.*\d) arg\(s\), (?:only )?received (\d+)$`)

// rewordArgCount converts cobra's argument count error into an argCountError. Other errors are returned unchanged.
func rewordArgCount(err error) error {
	m := argCountRegexp().FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	want := m[1] + " arguments"
	if strings.HasSuffix(" "+m[1], " 1") {
		want = m[1] + " argument"
	}
	return &argCountError{want, m[2]}
}
