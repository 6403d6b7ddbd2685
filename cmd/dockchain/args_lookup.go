package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// idLookup says which arguments and flags of a command may be digests or ids.
type idLookup struct {
	args    func([]string) []string // firstArg, laterArgs, allArgs or nil
	flags   []string
	purpose api.Purpose
	// areImages is true if the arguments are images. An image given by name, rather than by digest or id, is taken to
	// be in the default network.
	areImages bool
}

func firstArg(args []string) []string  { return args[:min(1, len(args))] }
func laterArgs(args []string) []string { return args[min(1, len(args)):] }
func allArgs(args []string) []string   { return args }

// idArgs are the possible digests and ids of one command line.
type idArgs struct {
	idLookup
	values []string // without flags, it aliases the command's args, so that a lookup can replace them
}

func (l idLookup) read(cmd *cobra.Command, args []string) idArgs {
	ids := idArgs{idLookup: l}
	if l.args != nil {
		ids.values = l.args(args)
	}
	for _, name := range slices.Backward(l.flags) {
		ids.values = append([]string{cmd.Flags().Lookup(name).Value.String()}, ids.values...)
	}
	return ids
}

// lookUpNetwork sets g.network to the peer-to-peer network, among those that the node has joined, that the digests and
// ids in args belong to. It does nothing if the user has named a network.
func (g *global) lookUpNetwork(cmd *cobra.Command, args []string) error {
	ctx, ids := cmd.Context(), g.commands[cmd].ids.read(cmd, args)
	if g.network != "" || cmp.Or(ids.values...) == "" {
		return nil
	}
	networks := g.networks(ctx)
	if len(networks) < 2 {
		return nil
	}
	fallback := cmp.Or(g.defaultNetwork(), networks[0].Name)
	var err error
	_ = g.withData(ctx, func(c *api.Client) error { // the command itself reports a node that cannot be asked
		g.network, err = g.locateAll(ctx, c, ids, fallback)
		err = explainUnsupported(ctx, c, err)
		return nil
	})
	if g.network != "" && g.network != fallback {
		g.ui.note("Found in the network %s.", g.network)
	}
	return err
}

// locateAll asks the node which network each digest or id in ids belongs to, and returns that network's name, or "" if
// no argument is tied to a network. It fails if the arguments belong to different networks. fallback is the default
// network's name. Each of ids.values is replaced by the target that the node resolved it to.
func (g *global) locateAll(ctx context.Context, c api.Locator, ids idArgs, fallback string) (chosen string, _ error) {
	for i, id := range ids.values {
		loc, err := c.Locate(ctx, api.LocateRequest{Target: id, Purpose: ids.purpose, Default: fallback})
		if err != nil {
			return "", err
		}
		if loc.Network == "" && ids.areImages && isNameInNetwork(id) {
			loc.Network = fallback
		}
		if loc.Network != "" && chosen != "" && loc.Network != chosen {
			return "", fmt.Errorf("%w: one command works in one network, not in both %s and %s",
				api.ErrBadRequest, chosen, loc.Network)
		}
		chosen, ids.values[i] = cmp.Or(chosen, loc.Network), loc.Target
		if ids.purpose != "" {
			for _, other := range loc.Also {
				g.ui.note("The image is in %s too. To do the same there, add --network %[1]s.", other)
			}
		}
	}
	return chosen, nil
}

// isImageID reports whether name is a digest or a magnet link.
func isImageID(name string) bool {
	_, isDigest := image.BareDigest(name)
	return isDigest || metainfo.IsMagnet(name)
}

// isNameInNetwork reports whether name is an image name that must be looked up in one of the node's networks. It is
// false for file paths, for sources with a transport prefix such as docker-daemon:, and for magnet links of
// non-private networks.
func isNameInNetwork(name string) bool {
	return isInEngine(name) && !strings.HasPrefix(name, "docker-daemon:") && !isOpenLink(name) &&
		!strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "/")
}

// selectNetwork sets g.network to the network in which cmd acts on args. It may rewrite args.
func (g *global) selectNetwork(cmd *cobra.Command, args []string) error {
	if pick := g.commands[cmd].ids.args; pick != nil {
		targets := pick(args)
		for i := range targets {
			targets[i] = unwrapLink(targets[i])
		}
	}
	if err := g.chooseNetwork(cmd, args); err != nil {
		return err
	}
	if err := g.lookUpNetwork(cmd, args); err != nil {
		return err
	}
	g.applyDefaultNetwork(cmd, args)
	return nil
}
