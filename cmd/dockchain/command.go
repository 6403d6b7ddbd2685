package main

import (
	"github.com/spf13/cobra"
)

// A command is a cobra command with all that the shared code needs to know about it. That code looks a command up in
// global.commands, and never tests its name.
type command struct {
	*cobra.Command
	traits
	scope    networkScope
	signs    signingMode
	children []command
}

// declare returns the command for cmd. scope and signs have no safe default, so they are parameters.
func declare(cmd *cobra.Command, scope networkScope, signs signingMode, t traits) command {
	return command{Command: cmd, traits: t, scope: scope, signs: signs}
}

// with returns c with these subcommands.
func (c command) with(children ...command) command {
	c.children = children
	return c
}

// networkScope says whether the setting default_network applies to a command.
type networkScope int

const (
	inDefaultNetwork networkScope = iota
	// onWholeNode is for commands that manage the node, and for features that exist only in its first network.
	onWholeNode
)

// signingMode says whether a command can append to the user's log.
type signingMode int

const (
	signsNothing  signingMode = iota
	signsPublicly             // anyone may be able to read the entry; adds --yes and --keeper
	signsLater                // the node signs afterwards, with its own keeper; adds --yes
	usesKeeper                // needs the keeper, but has no audience to confirm; adds --keeper
)

func (m signingMode) confirmsAudience() bool { return m == signsPublicly || m == signsLater }
func (m signingMode) takesKeeper() bool      { return m == signsPublicly || m == usesKeeper }

// traits select the shared behaviour that a command gets. A command with arguments needs args; the rest is optional.
type traits struct {
	// args has the kind of each argument. The last kind applies to all further ones, and the first to those of --file.
	args []nameKind
	// nameFlags are the flags that accept short author ids.
	nameFlags []string
	// check rejects malformed arguments before the node or Docker is asked.
	check func(args []string) error
	// complete says what the shell offers for the arguments, unless the cobra command does.
	complete completion
	// ids says which digests and author ids choose the network.
	ids idLookup
	// prefixed returns the names that may begin with NETWORK/. If it is nil, args decides.
	prefixed func(args []string) []*string
	// notesDefault, if set, is called when the setting default_network has chosen the network.
	notesDefault func(*cobra.Command)
	// readsLocalImages means that the command pulls nothing, and takes archives as images. It matters with --file.
	readsLocalImages bool
	// exportsImages means that the command takes images to another machine, where they need not be pulled. It matters
	// with --file.
	exportsImages bool

	// acceptsAnyNode lets the command examine or replace a running node below revision.Oldest.
	acceptsAnyNode bool
	// allowsBadConfig lets the command run with an invalid configuration; see global.configErr.
	allowsBadConfig bool
	// runsNode means that the command is the node. It reads the key for CI, and systemd may have started it.
	runsNode bool
	// spinner is for commands that only make a request and print the result.
	spinner bool

	// adoptsCIKey makes a command without --keeper use the key for CI, where it would otherwise create an author.
	adoptsCIKey bool
	// signsOnlyWith names a flag without which the command signs nothing.
	signsOnlyWith string
	// offersImages means that the command gives images to its audience. An empty invitation or --as then matters.
	offersImages bool
	// revokes lets the command sign although a flag that chooses the audience is empty. So does changesKeys.
	revokes bool
	// nonEmptyFlags reject an empty value, because the command signs more without them.
	nonEmptyFlags []string
	// claimsName lets the command sign although its keeper is a registry that the author has not claimed yet.
	// With --end, it also signs although that registry fails.
	claimsName bool
	// changesKeys lets the command sign although the keeper does not answer.
	changesKeys bool
	// leavesContent reports whether the entry names a text or an image that keepers do not store.
	leavesContent func() bool
	// notesCopies means that the command prints its own report of the copies on other nodes.
	notesCopies bool
	// onlyPublishes means that the command's temporary node can do without the log, if it has a key for CI.
	onlyPublishes bool
	// syncsAlways checks that another node has the log, even if the command added no entry.
	syncsAlways bool

	// flagHints are hints for the flags of other tools. Each key lists flags, as in "-t --tag".
	flagHints map[string]string
	// extraArgsHint returns the hint for further arguments, if the command takes only one.
	extraArgsHint func(extra []string) string
}

func always() bool { return true }

// argKind returns the kind of the argument at index i.
func (t traits) argKind(i int) nameKind {
	if len(t.args) == 0 {
		return notAName
	}
	return t.args[min(i, len(t.args)-1)]
}

// addCommand adds c and its subcommands to parent, with the flags and completions that their traits ask for.
func (g *global) addCommand(parent *cobra.Command, c command) {
	parent.AddCommand(c.Command)
	g.commands[c.Command] = c
	if c.signs.confirmsAudience() && c.Flags().Lookup("yes") == nil {
		c.Flags().Bool("yes", false, "do not ask before this becomes public")
	}
	g.addArgCompletion(c)
	g.acceptShortNames(c)
	for _, child := range c.children {
		g.addCommand(c.Command, child)
	}
}

// newGroupCommand makes cmd the parent of children. Run by itself, it prints its help.
func newGroupCommand(cmd *cobra.Command, children ...command) command {
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	return declare(cmd, onWholeNode, signsNothing, traits{}).with(children...)
}

// takeBuiltIn removes one of cobra's own commands from parent, so that it can be added like any other.
func takeBuiltIn(parent *cobra.Command, name string) command {
	cmd, _, _ := parent.Find([]string{name}) // the caller has made cobra add it
	parent.RemoveCommand(cmd)
	var children []command
	for cmd.HasSubCommands() {
		children = append(children, takeBuiltIn(cmd, cmd.Commands()[0].Name()))
	}
	t := traits{args: []nameKind{notAName}, allowsBadConfig: true}
	return declare(cmd, onWholeNode, signsNothing, t).with(children...)
}

// allowsBadConfig reports whether cmd runs with an invalid configuration. Two commands do that have no traits: the
// root, which prints the help, and the one that cobra adds for the shell's completion requests.
func (g *global) allowsBadConfig(cmd *cobra.Command) bool {
	return g.commands[cmd].allowsBadConfig || !cmd.HasParent() || cmd.Name() == cobra.ShellCompRequestCmd
}
