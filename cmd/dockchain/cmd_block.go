package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/cmd/dockchain/doctor"
	"github.com/dockchains/dockchain/node/api"
)

func newBlockCommand(g *global) command {
	var reason string
	cmd := &cobra.Command{
		Use:   "block [IMAGE|REPOSITORY|AUTHOR]...",
		Short: "Take images down on this node, for good",
		Long: `Take an image, a repository or all images of an author down on this node. The node stops
serving and announcing them, and does not fetch them again. Layers that other images use stay
available for those images. Without an argument, the command lists all blocks.

A name with a tag means the image that has the tag now, under all of its names. A name without a
tag means the whole repository. A block applies to all networks of the node. A client that uses
the node as a mirror then asks the registry itself, unless you have run dockchain setup --strict.

Whoever asks for the image can read the reason. Other nodes are not told: to warn everybody about
a release of yours, use dockchain revoke. A block frees no disk space; dockchain rm does.`,
		Example: `  dockchain block alice/app:1.0 --reason 'claim of copyright, 12 March'
  dockchain block docker.io/library/redis --reason 'not licensed for us'
  dockchain block mallory --reason malware
  dockchain block`,
		RunE: func(cmd *cobra.Command, args []string) error { return runBlock(cmd.Context(), g, reason, args) },
	}
	cmd.Flags().StringVar(&reason, "reason", "", "`text`: why it is blocked, which guests and other clients can read")
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args:     []nameKind{shortAuthor},
		complete: offerImages,
	})
}

func runBlock(ctx context.Context, g *global, reason string, targets []string) error {
	if (len(targets) == 0) != (reason == "") {
		return &usageError{err: errors.New("give both what to block and --reason TEXT; with neither, the command lists all blocks"), command: "dockchain block"}
	}
	if err := readTorrents(targets); err != nil {
		return err
	}
	g.mayActAsOwner = true
	return g.withData(ctx, func(c *api.Client) error {
		if len(targets) > 0 {
			return addBlocks(ctx, g, c, reason, targets)
		}
		all, err := c.Blocks(ctx)
		if err != nil {
			return fmt.Errorf("listing the blocks: %w", err)
		}
		if len(all) == 0 && g.ui.isTable() {
			g.ui.note("nothing is blocked")
			return nil
		}
		v := view{value: all, list: anyList(all), header: []string{"BLOCKED", "KIND", "SINCE", "REASON"}}
		for _, b := range all {
			v.names = append(v.names, b.Name)
			v.rows = append(v.rows, []string{b.Name, b.Kind, b.Since.Local().Format("2006-01-02"), b.Reason})
		}
		return g.ui.print(v)
	})
}

// addBlocks blocks targets, and names the clients that can still get them from a registry.
func addBlocks(ctx context.Context, g *global, c *api.Client, reason string, targets []string) error {
	var mayBeInRegistry bool
	err := g.changeBlocks(targets, "blocking", "blocked", func(target string) (api.Block, error) {
		b, err := c.Block(ctx, api.BlockRequest{Target: target, Reason: reason})
		mayBeInRegistry = mayBeInRegistry || (err == nil && doctor.CanBypassBlock(b))
		return b, withListHint("dockchain images", err)
	})
	if mayBeInRegistry {
		for _, b := range g.bypasses(ctx, c) {
			g.ui.note("your blocks do not bind %s: %s. Fix: %s", b.Client, b.Cause, b.Fix)
		}
	}
	return err
}

func newUnblockCommand(g *global) command {
	cmd := &cobra.Command{
		Use:     "unblock IMAGE|REPOSITORY|AUTHOR...",
		Short:   "Remove a block",
		Long:    "Remove a block that dockchain block lists. The node serves the images again if they are still on disk.",
		Example: "  dockchain unblock alice/app:1.0",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			g.mayActAsOwner = true
			return g.withData(cmd.Context(), func(c *api.Client) error {
				return g.changeBlocks(args, "unblocking", "unblocked", func(target string) (api.Block, error) {
					b, err := c.Unblock(cmd.Context(), target)
					return b, withListHint("dockchain block", err)
				})
			})
		},
	}
	return declare(cmd, inDefaultNetwork, signsNothing, traits{
		args: []nameKind{shortAuthor},
	})
}

func (g *global) changeBlocks(targets []string, doing, done string, change func(string) (api.Block, error)) error {
	var all []api.Block
	err := g.forEach(targets, doing, func(target string) error {
		b, err := change(target)
		if err == nil {
			all = append(all, b)
		}
		return err
	})
	if len(all) == 0 {
		return err
	}
	v := view{value: all, list: anyList(all)}
	for _, b := range all {
		line := fmt.Sprintf("%s the %s %s", done, b.Kind, b.Name)
		if b.Kind == "image" && b.ID != b.Name {
			line += "  " + b.ID
		}
		v.names, v.lines = append(v.names, b.Name), append(v.lines, line)
	}
	return errors.Join(err, g.ui.print(v))
}
