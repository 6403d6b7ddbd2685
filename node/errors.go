package node

import "github.com/dockchains/dockchain/node/store"

// ErrLocked: another process, a node or a command, has the data directory open.
var ErrLocked = store.ErrLocked

// NewerDataError is that with all that is known of it.
type NewerDataError = store.VersionError

// ErrNewerData: a newer program wrote the data directory, in a format that this one
// does not know. Nothing in it was changed.
var ErrNewerData = store.ErrVersion
