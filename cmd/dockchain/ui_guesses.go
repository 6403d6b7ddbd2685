package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// guessHints returns hints for the commands of other tools that have no single counterpart. The others are in the
// SuggestFor of their counterpart.
func guessHints() map[string]string {
	return map[string]string{
		"sign": "to sign and offer your image: dockchain publish SOURCE; " +
			"to add your signature to any image: dockchain endorse IMAGE",
		"tags list-tags": "for published tags: dockchain search NAME --all-tags; " +
			"for tags pushed to this node: dockchain repo show NAME",
		"tag retag":    "to publish an image under another name: dockchain publish SOURCE --as me/NAME:TAG",
		"build":        "build the image with docker build, then: dockchain publish SOURCE",
		"login logout": "publishing needs no account; for other registries, your node uses the logins of docker login",
		"ps exec":      "use docker for containers; to see what the node does: dockchain status",
		"init keygen":  "the node creates its data and your keys when it first starts: dockchain run",
		"pause resume": "to pause traffic with peers: dockchain limits --pause; to go on: dockchain limits --resume",
		"follow":       "to keep a repository's newest release: dockchain pin --follow NAME",
	}
}

// outputFlagHints returns hints for the flags with which other tools choose a format.
func outputFlagHints() map[string]string {
	return map[string]string{
		"--json -json":      "use -o json",
		"--jsonl --ndjson":  "use -o jsonl",
		"--wide --no-trunc": "use -o wide",
		"--quiet -q":        "to print only names, use -o name",
		"--format --yaml":   "use -o with table, wide, json, jsonl or name",
		"--no-color":        "use --color never",
	}
}

// lookUpGuess returns the hint whose key lists word, or "".
func lookUpGuess(hints map[string]string, word string) string {
	for words, hint := range hints {
		if slices.Contains(strings.Fields(words), word) {
			return hint
		}
	}
	return ""
}

// typedFlag returns an unknown flag with its dashes. Of combined flags such as -it, it returns the first unknown one.
func typedFlag(unknown *pflag.NotExistError) string {
	switch unknown.GetSpecifiedShortnames() {
	case "":
		return "--" + unknown.GetSpecifiedName()
	case "json": // as for go and terraform
		return "-json"
	}
	return "-" + unknown.GetSpecifiedName()
}

// guessHint returns the hint for word, a command of another tool, or "".
func (g *global) guessHint(root *cobra.Command, word string) string {
	if word != "logs" && word != "log" {
		return lookUpGuess(guessHints(), word)
	}
	return g.nodeLogHint(root) + "; for recent pulls: " + g.commandLine("pulls") +
		"; for what you signed: " + g.commandLine("ledger log me")
}

// nodeLogHint says where the node logs. It first finds the data directory, because the command line did not parse.
func (g *global) nodeLogHint(root *cobra.Command) string {
	root.FParseErrWhitelist.UnknownFlags = true // --home may follow -f
	if root.ParseFlags(g.args) == nil && g.prepare(root) == nil && g.homeErr == nil {
		if g.usesService() {
			return "for the node's log: journalctl -u dockchain"
		}
		if pathExists(logPath(g.home)) {
			return "for the log of run --detach: tail " + quoteArg(logPath(g.home))
		}
	}
	return "the node logs to its standard error, or with run --detach to node.log in its data directory"
}
