package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dockchains/dockchain/node/api"
)

// errStopService means that the node is a systemd service, which must be stopped with systemctl.
var errStopService = errors.New("this machine's node runs as the service dockchain")

func newStopCommand(g *global) command {
	cmd := &cobra.Command{
		Use:        "stop",
		SuggestFor: []string{"down", "shutdown"},
		Short:      "Stop the running node",
		Long: `Stop the node that runs with this data directory, and wait until it has ended. If none
runs, there is nothing to do, and the exit code is 0. Pushes that still wait to be published are named.
In a job, so are all pushes that no published image contains or has attached.`,
		Example: `  dockchain run --detach
  dockchain stop`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runStop(cmd.Context(), g) },
	}
	return declare(cmd, onWholeNode, signsNothing, traits{acceptsAnyNode: true, allowsBadConfig: true})
}

// stopResult is the JSON output of the stop command.
type stopResult struct {
	Home    string `json:"home"`
	Stopped bool   `json:"stopped"` // false if no node was running
}

func runStop(ctx context.Context, g *global) error {
	if g.useService {
		return errStopService
	}
	err := g.withNode(ctx, func(c *api.Client) error {
		noteUnpublished(ctx, g.ui, c)
		return c.Stop(ctx)
	})
	res := stopResult{Home: g.home, Stopped: err == nil}
	line := "stopped the node of " + g.home
	switch {
	case err != nil && g.configErr != nil: // the file may name another data directory
		return g.configErr
	case errors.Is(err, api.ErrNotRunning) && !errors.Is(err, errRootNode) && !errors.Is(err, errUserNodeStopped):
		line = "no node is running with " + g.home
	case err != nil:
		return fmt.Errorf("stopping the node: %w", err)
	}
	return g.ui.print(view{value: res, names: []string{g.home}, lines: []string{line}})
}

// noteUnpublished names the unpublished pushes of all networks. No error may keep a node from stopping.
func noteUnpublished(ctx context.Context, u *ui, c *api.Client) {
	ctx, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
	defer cancel()
	var queued, left []string
	networks, _ := c.Networks(ctx)
	for i, network := range networks {
		in, prefix := c.In(""), ""
		if i > 0 {
			in, prefix = c.In(network.Name), network.Name+"/"
		}
		queued = append(queued, queuedPushes(ctx, in, prefix)...)
		refs, _ := in.Unpublished(ctx)
		for _, ref := range refs {
			left = append(left, prefix+ref)
		}
	}
	if len(queued) > 0 {
		u.note("Not published until the node runs again: %s", strings.Join(queued, ", "))
	}
	if len(left) > 0 {
		u.note("Pushed but not published by this job, so other jobs may not get them: %s", strings.Join(left, ", "))
	}
}

// queuedPushes returns the names in the publish queue of one network.
func queuedPushes(ctx context.Context, c *api.Client, prefix string) (names []string) {
	repos, _ := c.Repos(ctx)
	for _, listed := range repos {
		if listed.Waiting == 0 {
			continue
		}
		repo, _ := c.Repo(ctx, listed.Name)
		for _, t := range repo.Tags {
			if t.Waiting {
				names = append(names, prefix+repo.Name+":"+t.Tag)
				repo.Waiting--
			}
		}
		if repo.Waiting > 0 {
			names = append(names, "signatures or SBOMs in "+prefix+repo.Name)
		}
	}
	return names
}
