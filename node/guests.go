package node

import "github.com/dockchains/dockchain/node/internal/guests"

// GuestsConfig opens a door for people without a node. Its fields say their defaults.
type GuestsConfig = guests.Config
