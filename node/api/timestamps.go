package api

import (
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/serve/views"
	"github.com/dockchains/dockchain/node/journal"
)

// Types for trusted timestamps and the services that issue them.
type (
	Date             = authorlog.Date
	DateTrust        = authorlog.DateTrust
	JournalDates     = journal.Dates
	JournalDated     = journal.Dated
	TimestampService = views.TimestampService
)

// OpenDateTrust returns the default trust anchors for timestamps, extended by a PEM file of root certificates and a
// file of Bitcoin block headers. Either path may be "".
func OpenDateTrust(roots, headers string) (DateTrust, error) {
	return authorlog.OpenDateTrust(roots, headers)
}
