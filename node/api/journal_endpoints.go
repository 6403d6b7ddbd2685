package api

import "github.com/dockchains/dockchain/node/query/views"

// JournalEndpoint is the status of an endpoint that journal entries are sent to.
type JournalEndpoint = views.JournalEndpoint
