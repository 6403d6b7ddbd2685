package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/revision"
)

// errOlderNode means that the program was replaced, and the node was not restarted.
var errOlderNode = errors.New("the running node is an older version than this program")

// restartHint is the next step after errOlderNode.
const restartHint = "restart it: dockchain restart"

// checkRevision refuses a node below revision.Oldest, unless the command is one that examines or replaces such a node.
func (g *global) checkRevision(ctx context.Context, c *api.Client) error {
	if g.command.acceptsAnyNode {
		return nil
	}
	return requireRevision(ctx, c, revision.Oldest)
}

// requireRevision returns an error that wraps errOlderNode if the node's revision is below need.
func requireRevision(ctx context.Context, c *api.Client, need int) error {
	has, err := c.Revision(ctx)
	if err != nil || has >= need {
		return err
	}
	return olderNodeError()
}

func olderNodeError() error {
	return &nameError{fmt.Errorf("%w, and cannot do this", errOlderNode), restartHint}
}

// isUnsupported reports whether the node rejected a request because it does not know the route or one of the fields.
// The API has no error code for that.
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
	return olderNodeError()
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
	return restartHint
}

// isOlder reports whether a node of the given revision and version is older than this program, whose version is own.
func isOlder(nodeRevision int, nodeVersion, own string) bool {
	if nodeRevision != revision.Current {
		return nodeRevision < revision.Current
	}
	return semver.IsValid(nodeVersion) && semver.Compare(nodeVersion, own) < 0
}
