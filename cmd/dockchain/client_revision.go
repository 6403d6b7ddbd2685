package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/semver"

	"github.com/dockchains/dockchain/internal/revision"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/typed"
)

// errOlderNode means that the program was replaced, and the node was not restarted.
var errOlderNode = errors.New("the running node is an older version than this program")

// hasAnyFlag reports whether one of the named flags of cmd is true or has a value.
func hasAnyFlag(cmd *cobra.Command, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		value := cmd.Flags().Lookup(name).Value.String()
		return value != "" && value != "false"
	})
}

// revisionIf returns need if the condition holds, and else revision.Any.
func revisionIf(condition bool, need int) int {
	if condition {
		return need
	}
	return revision.Any
}

// inviteRevision returns the oldest revision that grants req without changing whom the member's name means.
func inviteRevision(ctx context.Context, c *api.Client, network string, req api.InviteRequest) int {
	members, err := c.Members(ctx, network)
	if err != nil {
		return revision.LocalCopies
	}
	need := revision.Any
	for _, m := range members {
		switch {
		case req.ReadOnly || !strings.EqualFold(m.Name, typed.Word(req.Name)):
		case m.State == "removed":
			return revision.LocalCopies
		default:
			need = revision.Lockout
		}
	}
	return need
}

// checkVerifyRevision returns an error if the node is too old for res and failure, its answer to "verify target", to
// be believed. Older nodes are right about releases, but not about files and images in Docker.
func checkVerifyRevision(ctx context.Context, c *api.Client, target string, res api.Verified, failure error) error {
	refusal := requireRevision(ctx, c, revision.LocalCopies)
	if refusal == nil || metainfo.IsMagnet(target) {
		return nil
	}
	if failure != nil {
		_, _, _, isPath := splitPath(target)
		host, _, hasHost := strings.Cut(target, "/")
		if errors.Is(failure, api.ErrNotFound) && (isPath || (hasHost && strings.ContainsAny(host, ".:"))) {
			return refusal
		}
		return nil
	}
	// Before revision.Lockout, nodes do not say which copy they checked.
	shown, err := c.Show(ctx, target)
	if err == nil && shown.Author != "" && shown.Ref == res.Ref && (res.Copy == "" || res.Copy == "node") {
		return nil
	}
	return refusal
}

// checkNodeRevision returns an error if a node is running that is too old for the command line.
func (g *global) checkNodeRevision(cmd *cobra.Command, args []string) error {
	declared := g.commands[cmd]
	if declared.revision == nil {
		return nil
	}
	need := declared.revision(args)
	if need == revision.Any {
		return nil
	}
	ctx, withNode := cmd.Context(), g.withNode
	if declared.usesSetupNode {
		limited, cancel := context.WithTimeout(ctx, nodeStatusTimeout)
		defer cancel()
		ctx, withNode = limited, g.withSetupNode
	}
	err := withNode(ctx, func(c *api.Client) error { return requireRevision(ctx, c, need) })
	if errors.Is(err, errOlderNode) {
		return err
	}
	return nil // the command itself reports a node that cannot be asked
}

// requireRevision returns an error that wraps errOlderNode if the node's revision is below need.
func requireRevision(ctx context.Context, c *api.Client, need int) error {
	has, err := c.Revision(ctx)
	if err != nil || has >= need {
		return err
	}
	return olderNodeError(has)
}

func olderNodeError(has int) error {
	return &nameError{fmt.Errorf("%w, and cannot do this", errOlderNode), restartHint(has)}
}

// noteCacheLeftOut warns on a terminal if the node is too old to search and show cached images.
func noteCacheLeftOut(ctx context.Context, u *ui, c *api.Client) {
	if !u.isTableOnTerminal() {
		return
	}
	if has, err := c.Revision(ctx); err == nil && has < revision.CachedImages {
		u.note("cached images are left out, because %v; %s", errOlderNode, restartHint(has))
	}
}

// isUnsupported reports whether the node rejected a request because it does not know the route or one of the fields.
// Released nodes have no error code for that.
func isUnsupported(err error) bool {
	e, ok := errors.AsType[*api.Error](err)
	return ok && errors.Is(e, api.ErrBadRequest) &&
		(strings.Contains(e.Message, "no such route") || strings.Contains(e.Message, "reading the body: json: unknown field"))
}

// explainUnsupported replaces err with errOlderNode if the node did not know the request.
func explainUnsupported(ctx context.Context, c *api.Client, err error) error {
	if !isUnsupported(err) {
		return err
	}
	has, revisionErr := c.Revision(ctx)
	if revisionErr != nil || (has >= revision.Current && olderNodeFix(ctx, c) == "") {
		return err // a current node omits the routes of features that are off
	}
	return olderNodeError(has)
}

// olderNodeFix returns how to update the node, or "" unless it is known to be older than this program.
func olderNodeFix(ctx context.Context, c *api.Client) string {
	has, err := c.Revision(ctx)
	if err != nil {
		return ""
	}
	running, _ := c.Version(ctx) // without it, the revision decides
	if !isOlder(has, running, version()) {
		return ""
	}
	return restartHint(has)
}

// isOlder reports whether a node of the given revision and version is older than this program, whose version is own.
func isOlder(nodeRevision int, nodeVersion, own string) bool {
	if nodeRevision != revision.Current {
		return nodeRevision < revision.Current
	}
	return semver.IsValid(nodeVersion) && semver.Compare(nodeVersion, own) < 0
}

func restartHint(has int) string {
	if has < revision.Lockout {
		return "stop the node, and start it again the way you did before; " +
			"with a node this old, dockchain restart works only for the service"
	}
	return "restart it: dockchain restart"
}
