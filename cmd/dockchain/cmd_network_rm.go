package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// memberFetchTimeout is how long "network rm" waits on a stalled download when it fetches the images of the member
// being removed.
const memberFetchTimeout = 15 * time.Second

type networkRemoveOptions struct {
	name  string
	fetch bool
	ask   bool // prompt whether to first download the images of the network member being removed
	proposeFlag
}

func newNetworkRemoveCommand(g *global) command {
	var o networkRemoveOptions
	cmd := &cobra.Command{
		Use:     "rm NAME",
		Aliases: []string{"remove"},
		Short:   "Remove a member from a network that you founded",
		Long: `Remove a member. Every node that hears of it cuts that member's connections, and refuses new ones.
Nobody else has to change anything. The member keeps the images that they have already fetched.

The member's releases stay valid, but nodes accept no new ones. Images that no other member has
are lost. So the command first lists those that this node lacks, and on a terminal offers to fetch
and pin them. If one cannot be fetched, the member is not removed.

To withdraw a release afterwards, use dockchain revoke NAME/REPO:TAG.`,
		Example: `  dockchain network rm bob
  dockchain network rm bob --fetch`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.name, o.ask = args[0], isInteractive() && !g.isScripted() && !cmd.Flags().Changed("fetch")
			return runNetworkRemove(cmd.Context(), g, o)
		},
	}
	o.addFlag(cmd)
	cmd.Flags().BoolVar(&o.fetch, "fetch", false, "first fetch and pin the member's images that this node lacks")
	return declare(cmd, onWholeNode, usesKeeper, traits{args: []nameKind{notAName}})
}

func runNetworkRemove(ctx context.Context, g *global, o networkRemoveOptions) error {
	err := g.withData(ctx, func(c *api.Client) error { return g.chooseFoundedNetwork(ctx, c) })
	if err != nil {
		return fmt.Errorf("removing %s: %w", o.name, err)
	}
	var isAlone bool
	remove := func(ctx context.Context, c *api.Client) (api.Said, error) {
		if err := offerMemberImages(ctx, g, c, o); err != nil {
			return api.Said{}, err
		}
		s, err := c.Status(ctx)
		isAlone = err == nil && s.Peers == 0
		return c.RemoveMember(ctx, g.network, api.RemoveMemberRequest{Name: o.name, Way: o.mode()})
	}
	if err := g.appendOrPropose(ctx, o.proposeFlag, "removing "+o.name, remove); err != nil || o.file != "" {
		return err
	}
	g.ui.note("%s keeps what they have fetched. Their releases stay valid; to withdraw one: "+
		"dockchain revoke %s/%[1]s/REPO:TAG", o.name, g.network)
	if isAlone {
		g.ui.note("No member is connected to this node. " +
			"The others learn of the removal when it runs and meets one of them.")
	}
	return nil
}

// offerMemberImages lists the images that this node lacks among those published by the member whom "network rm" is
// removing. If the user agrees, it downloads and pins them.
func offerMemberImages(ctx context.Context, g *global, c *api.Client, o networkRemoveOptions) error {
	missing, err := c.MissingImages(ctx, g.network, o.name)
	if err != nil && !o.fetch && !errors.Is(err, api.ErrNoMember) && !errors.Is(err, api.ErrNotFounder) {
		g.ui.note("Cannot check which images only %s has: %v", o.name, err)
		return nil // a removal may be urgent
	}
	if len(missing) == 0 {
		return err
	}
	g.ui.note("This node lacks these images of %s. They are lost unless another member has them:", o.name)
	for _, img := range missing {
		g.ui.note("  %s/%s", g.network, img.Ref)
	}
	if o.fetch || (o.ask && askFetchFirst()) {
		return pinMemberImages(ctx, g.ui, c, missing)
	}
	g.ui.note("They are not fetched without --fetch. To get one from another member: dockchain pin NAME")
	return nil
}

func askFetchFirst() bool {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer tty.Close()
	return promptYesNo(tty, "Fetch and pin them before the removal?")
}

// pinMemberImages downloads and pins the images of a member who is about to be removed from a private network. It
// tries every image, and returns an error if any of them fails.
func pinMemberImages(ctx context.Context, u *ui, c *api.Client, images []api.MissingImage) error {
	var failed error
	for _, img := range images {
		u.note("Fetching %s", img.Ref)
		_, err := c.Pin(ctx, api.PinRequest{Target: img.Ref, Timeout: memberFetchTimeout}, func(api.Progress) {})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			u.note("Cannot fetch %s: %v", img.Ref, err)
			failed = err
		}
	}
	if failed == nil {
		return nil
	}
	return &nameError{
		fmt.Errorf("nobody was removed, because images are missing: %w", failed),
		"try again while both nodes run, or give these images up with --fetch=false",
	}
}
