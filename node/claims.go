package node

import (
	"github.com/dockchains/dockchain/node/trust/claims"
)

// NamesConfig controls the verification of names, such as domains, that authors claim.
type NamesConfig = claims.Config
