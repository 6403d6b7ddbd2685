package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dockchains/dockchain/internal/lazyregexp"
	"github.com/dockchains/dockchain/typed"
)

// commandSynonyms are the words that docker, git and package managers have for what a command of
// dockchain does.
func commandSynonyms() map[string]string {
	words := map[string]string{}
	for command, others := range map[string]string{
		"fetch":   "pull get download install clone",
		"publish": "push upload release",
		"run":     "start serve server daemon up node",
		"images":  "ls list image",
		"show":    "inspect history",
		"status":  "info",
		"gc":      "prune clean",
		"rm":      "remove delete del erase untag",
		"search":  "find",
		"doctor":  "check diagnose",
		"author":  "key keys id whoami",
		"peers":   "connect join",
	} {
		for _, other := range strings.Fields(others) {
			words[other] = command
		}
	}
	return words
}

// suggestUsage says of a command line that did not parse what it may have been meant to be.
func suggestUsage(cmd *cobra.Command, err error) string {
	var name string
	if _, failed := fmt.Sscanf(err.Error(), "unknown command %q", &name); failed == nil {
		if command, ok := commandSynonyms()[strings.ToLower(name)]; ok && !cmd.HasParent() {
			if c, _, err := cmd.Find([]string{command}); err == nil {
				return "here it is called: " + c.UseLine()
			}
		}
		if (name == "ls" || name == "list") && cmd.HasParent() && cmd.Runnable() { // it lists by itself
			return "here it is called: " + cmd.CommandPath()
		}
		cmd.SuggestionsMinimumDistance = min(2, len(name)/3) // of two letters each word is two away
		if near := cmd.SuggestionsFor(name); len(near) > 0 {
			return "did you mean " + cmd.CommandPath() + " " + strings.Join(near, ", ") + "?"
		}
		return ""
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return suggestFlag(cmd, unknown.GetSpecifiedName())
	}
	if _, ok := errors.AsType[*argCountError](err); ok {
		return "usage: " + cmd.UseLine()
	}
	return ""
}

// suggestFlag asks whether a flag was meant that is spelled nearly like one that does not exist.
func suggestFlag(cmd *cobra.Command, name string) string {
	near, least := "", min(2, len(name)/2)+1
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.InheritedFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if d := typed.Distance(name, f.Name); !f.Hidden && d < least {
				near, least = f.Name, d
			}
		})
	}
	if near == "" {
		return ""
	}
	return "did you mean --" + near + "?"
}

// configureHelpCommand has help refuse what is no command, and begin with the dozen that people need first.
func configureHelpCommand(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	for _, help := range root.Commands() {
		if help.Name() != "help" {
			continue
		}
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
	}
}

// unknownCommandParent is the command that has none of the name that the error tells: cmd, but for help.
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

// unexpectedArgError is the error of a command that takes no argument and got one. To cobra that is an
// unknown command, and to those who know docker an image that the node shall run.
func unexpectedArgError(cmd *cobra.Command, err error) error {
	var name string
	if _, failed := fmt.Sscanf(err.Error(), "unknown command %q", &name); failed != nil || cmd.HasSubCommands() {
		return rewordArgCount(err)
	}
	if cmd.CommandPath() == "dockchain run" {
		return fmt.Errorf("dockchain run starts the node, not an image: fetch %s with --load, then start it with docker run", name)
	}
	return errors.New(cmd.CommandPath() + " takes only flags: remove " + name)
}

// argCountError is a command line with too many or too few arguments.
type argCountError struct{ want, got string }

func (e *argCountError) Error() string { return "want " + e.want + ", got " + e.got }

// argCountRegexp is how cobra counts them: "accepts at most 1 arg(s), received 2".
var argCountRegexp = lazyregexp.New(`^(?:accepts|requires) (.*\d) arg\(s\), (?:only )?received (\d+)$`)

// rewordArgCount says in words what cobra says of the number of arguments.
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
