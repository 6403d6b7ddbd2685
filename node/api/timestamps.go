package api

import (
	"github.com/dockchains/dockchain/node/internal/answers"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/journal"
)

// Dates of entries, and who gives them.
type (
	Date             = logs.Date
	DateTrust        = logs.DateTrust
	JournalDates     = journal.Dates
	JournalDated     = journal.Dated
	TimestampService = answers.TimestampService
)

// OpenDateTrust adds to the defaults a file of roots in PEM, and one of Bitcoin's headers. Either may be "".
func OpenDateTrust(roots, headers string) (DateTrust, error) {
	return logs.OpenDateTrust(roots, headers)
}
