package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/private/membership"
)

// chooseNetwork sets g.network from a NETWORK/ prefix or a private magnet link in the image arguments, and strips the
// prefix.
func (g *global) chooseNetwork(cmd *cobra.Command, args []string) error {
	g.network = strings.ToLower(g.network)
	names := g.commands[cmd].prefixedNames(args)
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

// prefixedNames returns pointers to the arguments that may be names with a network prefix.
func (t traits) prefixedNames(args []string) (names []*string) {
	if t.prefixed != nil {
		return t.prefixed(args)
	}
	for i := range args {
		if t.argKind(i) != notAName {
			names = append(names, &args[i])
		}
	}
	return names
}

// inNetwork reports whether an image name or magnet link explicitly refers to network n.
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

// networks returns the node's networks from the data directory, or from the running node if this user cannot read it.
func (g *global) networks(ctx context.Context) []api.Network {
	if g.homeErr != nil {
		return nil
	}
	all, err := membership.NetworksIn(g.home)
	if errors.Is(err, fs.ErrPermission) {
		c := api.NewSocketClient(g.socket())
		defer c.Close()
		all, _ = c.Networks(ctx) // the command reports node errors later
	}
	return all
}

// networkInHints returns the network that suggested commands name, or "". They name the first network only if the user
// has, or if another is the default. That flag would otherwise override the warnings before a public release.
func (g *global) networkInHints(ctx context.Context) string {
	isChosen := g.givenNetwork != "" || g.defaultNetwork() != ""
	if g.network == "" || isChosen {
		return g.network
	}
	if all := g.networks(ctx); len(all) > 0 && all[0].Name == g.network {
		return ""
	}
	return g.network
}
