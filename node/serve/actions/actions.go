// Package actions implements the user's requests that take steps in several services, such as publishing an image
// and making it visible in the registry.
package actions

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Node gives access to the parts of a node that are not services: its registry, peer ID and other networks.
type Node interface {
	// Undelete clears the registry's deletion markers for the author's image name (repository:tag) and its digest.
	Undelete(name string, d digest.Digest) error
	// CheckAlias returns an error if the alias would hide a network, a registry or pushed images.
	CheckAlias(ctx context.Context, a api.Alias) error
	// SharesPeerID reports whether another running node has this node's peer ID.
	SharesPeerID() bool
	// ResetPeerID gives the node a new peer ID at its next start.
	ResetPeerID() error
	// ExportLog writes an author's log to the caller's directory dir.
	ExportLog(ctx context.Context, logs *authorlog.Reader, name, dir string) (api.ExportedLog, error)
}
