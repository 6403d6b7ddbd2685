package api

import "github.com/dockchains/dockchain/node/internal/views"

// JournalEndpoint is a part of Status.
type JournalEndpoint = views.JournalEndpoint
