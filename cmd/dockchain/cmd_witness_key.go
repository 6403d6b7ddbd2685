package main

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

func newWitnessKeyCommand(g *global) command {
	name := ""
	cmd := &cobra.Command{
		Use:   "key",
		Short: "Print this node's witness key for other people's policies",
		Long: `Print this node's line for the witness policies of other people:

  witness NAME KEY ADDRESS

KEY is a C2SP vkey. ADDRESS is only known while the node is running; without it, the witness
counts but cannot be asked. NAME matters only within one policy.`,
		Example: `  dockchain witness key
  dockchain witness key --name alice > alice.policy
  dockchain witness key -o name`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("name") && (name == "none" || strings.Join(strings.Fields(name), "") != name || name == "") {
				return &usageError{err: errors.New("--name: want one word, other than none"), command: cmd.CommandPath()}
			}
			return withWitness(cmd.Context(), g, cmd.CommandPath(), api.CosignedRequest{Limit: 1}, func(s api.WitnessStatus) error {
				return g.ui.print(witnessKeyView(keyOfWitness(s, name)))
			})
		},
	}
	cmd.Flags().StringVar(&name, "name", "", "`name`: name of this witness in the policy (default: from its key)")
	return declare(cmd, onWholeNode, signsNothing, traits{spinner: true})
}

// witnessKey is the output of "witness key": the data that others need to add this node to their witness policy.
type witnessKey struct {
	Name    string `json:"name"`
	Key     string `json:"key"`
	Address string `json:"address,omitempty"`
	Line    string `json:"line"`
}

func keyOfWitness(s api.WitnessStatus, name string) witnessKey {
	if name == "" {
		name, _, _ = strings.Cut(s.Key, "+")
		name = name[strings.LastIndexByte(name, '/')+1:]
	}
	return witnessKey{Name: name, Key: s.Key, Address: s.Address, Line: strings.TrimSpace("witness " + name + " " + s.Key + " " + s.Address)}
}

func witnessKeyView(k witnessKey) view {
	return view{value: k, names: []string{k.Key}, lines: []string{k.Line}}
}
