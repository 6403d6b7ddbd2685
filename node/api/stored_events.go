package api

import (
	"context"
	"encoding/json"
	"time"
)

// Kinds of registry notifications that the node stores for inspection.
const (
	// OddEvents are incoming registry notifications that the node could not interpret.
	OddEvents = "odd"
	// DeadEvents are outgoing notifications that could not be delivered (dead letters).
	DeadEvents = "dead"
)

// KeptEventsRequest asks for a page of stored notifications that were unreadable or undeliverable.
//
// See [Client.KeptEvents]. Set Kind to [OddEvents] for unreadable ones, or to [DeadEvents] for undeliverable ones. Set
// After for further pages.
type KeptEventsRequest struct {
	Kind  string `path:"kind"`            // OddEvents or DeadEvents
	After string `query:"after=ID"`       // the last ID of the previous page; empty to start at the oldest
	Limit int    `query:"n=100,positive"` // notifications per page; the default and maximum is 100
}

// KeptEvent is a notification that the node did not understand, or could not deliver.
type KeptEvent struct {
	ID       string          `json:"id"` // id of the record on this node
	At       time.Time       `json:"at"` // when it arrived, or when delivery was abandoned
	Endpoint string          `json:"endpoint,omitempty"`
	Reason   string          `json:"reason"`
	Event    json.RawMessage `json:"event"` // the notification; a string if it was not JSON or was too long
}

// KeptEventsPage is a page of stored notifications that were unreadable or undeliverable.
//
// See [Client.KeptEvents].
type KeptEventsPage struct {
	Events []KeptEvent `json:"events"`
	Next   string      `json:"next,omitempty"` // pass as "after" to get the next page; empty on the last page
}

// KeptEvents returns a page of the registry notifications that were not recognized or could not be delivered.
func (c *Client) KeptEvents(ctx context.Context, req KeptEventsRequest) (KeptEventsPage, error) {
	req.Limit = max(req.Limit, 0)
	return call(ctx, c, RouteKeptEvents, req)
}
