package node

import (
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// Errors from opening or restoring a data directory.
var (
	// ErrLocked means that another node or command has the directory open.
	ErrLocked = store.ErrLocked
	// ErrNewerData means that a newer program wrote the directory in an unknown format. Nothing was changed.
	ErrNewerData = store.ErrVersion
	// ErrOtherNetwork means that the directory belongs to a network other than the requested one.
	ErrOtherNetwork = datadir.ErrOtherNetwork
	// ErrHasData means that the target of a restore is not empty.
	ErrHasData = datadir.ErrHasData
	// ErrHalfRestored means that an interrupted restore left incomplete data.
	ErrHalfRestored = datadir.ErrHalfRestored
)

// NewerDataError holds the details of [ErrNewerData].
type NewerDataError = store.VersionError
