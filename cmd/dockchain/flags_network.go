package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
)

// chooseNetwork finds the network that a command's images are named in, and takes its name off the arguments.
func (g *global) chooseNetwork(cmd *cobra.Command, args []string) error {
	g.network = strings.ToLower(g.network)
	names := imageNames(cmd, args)
	if !slices.ContainsFunc(names, func(name *string) bool { return strings.Contains(*name, "/") || api.NetworkOfLink(*name) != "" }) {
		return nil
	}
	networks := g.networks(cmd.Context())
	chosen := g.network
	for _, name := range names {
		i := slices.IndexFunc(networks, func(n api.Network) bool { return n.Private && inNetwork(n, *name) })
		if i < 0 {
			continue
		}
		if chosen != "" && chosen != networks[i].Name {
			return &usageError{err: fmt.Errorf("one command works in one network, not in both %s and %s", chosen, networks[i].Name), command: cmd.CommandPath()}
		}
		chosen = networks[i].Name
		if first, rest, _ := strings.Cut(*name, "/"); strings.EqualFold(first, chosen) && rest != "" {
			*name = rest
		}
	}
	g.network = chosen
	return nil
}

// imageNames are the arguments that may name images of the node.
func imageNames(cmd *cobra.Command, args []string) (names []*string) {
	path := strings.Fields(cmd.CommandPath())
	if len(path) < 2 || slices.Contains([]string{"backup", "restore", "load", "man", "network", "run", "setup", "help", "__complete"}, path[1]) {
		return nil
	}
	if path[1] == "publish" { // its source is Docker's, unless it was pushed here
		_, rest, _ := strings.Cut(args[0], "/")
		if strings.HasPrefix(rest, "me/") && !strings.Contains(args[0][:len(args[0])-len(rest)], ":") {
			names = append(names, &args[0])
		}
		as := cmd.Flags().Lookup("as").Value.String()
		return append(names, &as) // the node takes the name off by itself
	}
	for i := range args {
		names = append(names, &args[i])
	}
	return names
}

// inNetwork reports whether a name or a link says that it is of a network.
func inNetwork(n api.Network, name string) bool {
	if network := api.NetworkOfLink(name); network != "" {
		return network == n.Network
	}
	first, rest, several := strings.Cut(strings.ToLower(name), "/")
	if strings.HasPrefix(first, "localhost:") || strings.HasPrefix(first, "127.0.0.1:") {
		first, _, several = strings.Cut(rest, "/")
	}
	return several && first == n.Name
}

// networks are those of the node. If this user cannot read its data directory, the node is asked.
func (g *global) networks(ctx context.Context) []api.Network {
	if g.homeErr != nil {
		return nil
	}
	all, err := node.NetworksIn(g.home)
	if errors.Is(err, fs.ErrPermission) {
		c := api.NewSocketClient(g.socket())
		defer c.Close()
		all, _ = c.Networks(ctx) // the command itself says what is wrong with the node
	}
	return all
}
