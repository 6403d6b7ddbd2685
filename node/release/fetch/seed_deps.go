package fetch

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// These are the methods of package seed that this package uses.
type (
	contentsReaderContent interface {
		DocumentsBehind(gate *access.Gate) image.Getter
	}
	contentsReaderGates interface {
		GateOf(r *ledger.Release) *access.Gate
	}
)
