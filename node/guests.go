package node

import "github.com/dockchains/dockchain/node/serve/guests"

// GuestsConfig configures the listener for users who pull without running a node.
type GuestsConfig = guests.Config
