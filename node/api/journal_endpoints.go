package api

import "github.com/dockchains/dockchain/node/internal/answers"

// JournalEndpoint is a part of Status.
type JournalEndpoint = answers.JournalEndpoint
