package api

import (
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/query/views"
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
