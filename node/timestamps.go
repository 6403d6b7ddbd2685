package node

import (
	"github.com/dockchains/dockchain/node/audit/timestamps"
)

// DatesConfig selects the timestamp services to use and to trust.
type DatesConfig = timestamps.Config
