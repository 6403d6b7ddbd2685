package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// Hints are written for a node that is stopped and that the user starts by hand, as in "dockchain run --mirror ADDRESS".
// The node's packages cannot know better. This file translates such commands for a running node and for the service.

// runCommandRegexp matches "dockchain run" with at most one flag, whose value is a placeholder, an address or a URL.
// The first group is the lead-in, if that affects the translation.
var runCommandRegexp = lazyregexp.New(`(start the node with |of your own with |sudo )?dockchain run\b` +
	`(?: --([a-z-]+)(?: ((?:[A-Z0-9/\[:]|[\w.-]+:)[^\s;,)]*))?)?`)

// A nodeState is what hints need to know about the node.
type nodeState struct {
	configSources
	file    fileConfig
	running bool
	command func(string) string // returns the command line for a subcommand, with sudo or --home if needed
}

func (g *global) nodeState(ctx context.Context) nodeState {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	n := nodeState{configSources: g.nodeSources(ctx), command: g.adminCommand}
	n.file, _ = n.read() // an invalid file only makes the hint less exact
	n.running = g.isNodeRunning(ctx)
	return n
}

// adaptHint replaces the commands in text that start or restart the node with those that work in its present state.
func (g *global) adaptHint(ctx context.Context, text string) string {
	text = strings.ReplaceAll(text, ": dockchain restart", ": "+g.adminCommand("restart"))
	if !strings.Contains(text, "dockchain run") {
		return text
	}
	return g.nodeState(ctx).adapt(text)
}

func (n nodeState) adapt(text string) string {
	return runCommandRegexp().ReplaceAllStringFunc(text, func(match string) string {
		m := runCommandRegexp().FindStringSubmatch(match)
		lead, flag, value := m[1], m[2], m[3]
		i := n.keys.index("", flag)
		switch {
		case lead == "of your own with ", lead == "sudo ", flag != "" && (i < 0 || n.keys[i].isForCommands()):
			return match // about another node, or not about a setting
		case !n.running && !n.service:
			return strings.Replace(match, "dockchain run", n.command("run"), 1)
		case flag == "" && n.running:
			return n.command("restart")
		case flag == "":
			return lead + "sudo systemctl start dockchain"
		}
		k := n.keys[i]
		words := []string{cmp.Or(value, strings.ToUpper(k.placeholder()), "true")}
		if old, ok := valueAt(n.file.values, k.path).([]string); ok && flag != "peer" { // a peer address is a replacement
			words = slices.Concat(old, words)
		}
		return n.howToApply([]configChange{{k, words}})
	})
}

// howToApply returns the instructions that make the node use the changed values.
func (n nodeState) howToApply(changes []configChange) string {
	var args, overrides []string
	for _, c := range changes {
		if by := n.override(c.key); by != "" {
			overrides = append(overrides, by)
		}
		value := strings.Join(valueWords(c.value), ",")
		if c.key.String() == "proxy" && strings.Contains(value, "@") {
			value = "-"
		}
		if c.key.String() == "invitation" && rejectSecretInArgs([]string{value}) != nil {
			value = "FILE" // the setting names a file, and logs must not get the secret
		}
		args = append(args, c.key.String()+"="+quoteArg(value))
	}
	if len(args) == 1 && !strings.Contains(args[0], "=-") {
		args[0] = strings.Replace(args[0], "=", " ", 1)
	}
	set, old := n.command("config set "+strings.Join(args, " ")), strings.Join(overrides, " and ")
	switch {
	case old == "":
		return set + " && " + n.command("restart")
	case n.service:
		return fmt.Sprintf("%s, remove %s from the service's unit, then %s", set, old, n.command("restart"))
	}
	return fmt.Sprintf("%s && %s, then start the node without %s, which dockchain restart would keep", set, n.command("stop"), old)
}

var plainArgRegexp = lazyregexp.New(`^[\w@%+=:,./-]+$`)

// quoteArg quotes s for a shell, if necessary.
func quoteArg(s string) string {
	if plainArgRegexp().MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// adminCommand is like commandLine, for commands that need sudo if the node is the service.
func (g *global) adminCommand(command string) string {
	if g.usesService() {
		return "sudo " + g.commandLine(command)
	}
	return g.commandLine(command)
}

// warn prints a warning on stderr.
func (g *global) warn(format string, args ...any) {
	g.ui.printMarked("dockchain: warning:", toneWarn, " "+fmt.Sprintf(format, args...))
}
