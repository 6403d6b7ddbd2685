package api

import (
	"context"
	"encoding/json"
	"time"
)

// JournalCopiedTo is a node that keeps a copy of this machine's journal.
type JournalCopiedTo struct {
	Peer    string `json:"peer"`
	Entries uint64 `json:"entries"`         // number of entries in the copy
	Behind  uint64 `json:"behind"`          // number of entries that are not copied yet
	Error   string `json:"error,omitempty"` // why copying fails, if it does
}

// JournalCopy is a copy, on this node, of another machine's journal.
type JournalCopy struct {
	Author  string    `json:"author"`
	Name    string    `json:"name"` // your name for the machine
	Entries uint64    `json:"entries"`
	Heard   time.Time `json:"heard"` // when the machine last contacted this node
	Silent  bool      `json:"silent"`
	// Wrong is "changed" or "shorter" if the journal on its machine no longer matches the copy.
	Wrong string     `json:"wrong,omitempty"`
	Since *time.Time `json:"since,omitempty"` // when the mismatch was detected
	// Missed is the number of entries that the machine pruned before they could be copied.
	Missed uint64 `json:"missed,omitempty"`
}

// JournalEnds is a read cursor over several journals. It maps AUTHOR/JOURNAL, such as "bafkrei…/5577006791947779410",
// to the next entry number to read.
type JournalEnds map[string]uint64

// HostEntry is a journal entry together with the machine that recorded it.
type HostEntry struct {
	Host   string `json:"host"` // your name for the machine's author; "me" is this machine
	Author string `json:"author"`
	JournalEntry
}

// HostEntries is a list of journal entries from several machines, sorted by time.
//
// See [Client.AllJournals].
type HostEntries struct {
	Entries []HostEntry `json:"entries"`
	// Next is the cursor to pass as "from" in the next request. It holds the next entry number for each author and
	// journal.
	Next JournalEnds `json:"next"`
	// Sealed counts the encrypted entries in the time range that this node cannot read. It is omitted if the request
	// has "from".
	Sealed []SealedEntries `json:"sealed,omitempty"`
	// Periods describes the time range for each journal. It is omitted if the request has "from", or no range.
	Periods []HostPeriod `json:"periods,omitempty"`
}

// HostPeriod holds what one machine's events within a time range do not show.
type HostPeriod struct {
	Host string `json:"host"`
	JournalPeriod
}

// SealedEntries summarizes the entries of a journal copy that this node cannot decrypt.
type SealedEntries struct {
	Host    string    `json:"host"`
	Entries uint64    `json:"entries"`
	Since   time.Time `json:"since"` // start of the first unreadable day
	Until   time.Time `json:"until"` // end of the last unreadable day
	Why     string    `json:"why"`   // why the last day cannot be decrypted
}

// AllJournals returns the latest entries of the node's event journal and its replicas of other machines' journals. If
// req.Ends holds the cursor from an earlier call, it returns the entries added since.
func (c *Client) AllJournals(ctx context.Context, req JournalRequest) (HostEntries, error) {
	params := AllJournalsParams{JournalRequest: req}
	if req.Ends != nil {
		from, err := json.Marshal(req.Ends)
		if err != nil {
			return HostEntries{}, err
		}
		params.From = string(from)
	}
	return call(ctx, c, RouteAllJournals, params)
}
