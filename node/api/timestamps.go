package api

import (
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/journal"
)

// Dates of entries, and who gives them.
type (
	Date             = authorlog.Date
	DateTrust        = authorlog.DateTrust
	JournalDates     = journal.Dates
	JournalDated     = journal.Dated
	TimestampService = views.TimestampService
)

// OpenDateTrust adds to the defaults a file of roots in PEM, and one of Bitcoin's headers. Either may be "".
func OpenDateTrust(roots, headers string) (DateTrust, error) {
	return authorlog.OpenDateTrust(roots, headers)
}
