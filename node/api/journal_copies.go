package api

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/query/views"
)

// HostEntries is the result of [Client.AllJournals]: journal entries of several machines, sorted by time, and the
// cursor for the next request.
//
// See [journalcopies.HostEntries] for its fields.
type HostEntries = journalcopies.HostEntries

// Types for journal replication: its status, and an entry of [HostEntries].
type (
	JournalCopiedTo = views.JournalCopiedTo
	JournalCopy     = views.JournalCopy
	HostEntry       = journalcopies.HostEntry
)

// AllJournals returns the latest entries of the node's event journal and its replicas of other machines' journals. If
// req.Ends holds the cursor from an earlier call, it returns the entries added since.
func (c *Client) AllJournals(ctx context.Context, req JournalRequest) (HostEntries, error) {
	q := req.query()
	if req.Ends != nil {
		from, err := json.Marshal(req.Ends)
		if err != nil {
			return HostEntries{}, err
		}
		q.Set("from", string(from))
	}
	var res HostEntries
	err := c.call(ctx, http.MethodGet, "journal/all?"+q.Encode(), nil, &res)
	return res, err
}
