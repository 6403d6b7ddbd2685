package identity

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

// Copies detects other nodes that run with this node's keys, from a copy of its data directory.
type Copies interface {
	// Copies returns the recently seen nodes that use this node's keys.
	Copies() []api.Copy
	// SeekCopies queries peers for nodes that are using this node's keys right now.
	SeekCopies(ctx context.Context) []api.Copy
}
