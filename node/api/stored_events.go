package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/query/views"
)

// KeptEventsRequest selects the stored registry notifications that [Client.KeptEvents] returns. Set Kind to [OddEvents]
// for unreadable ones, or to [DeadEvents] for undeliverable ones. Set After for further pages.
//
// See [views.KeptEventsRequest] for its fields.
type KeptEventsRequest = views.KeptEventsRequest

// KeptEventsPage is the result of [Client.KeptEvents]: a page of the registry notifications that the node stored
// because it could not read or deliver them.
//
// See [views.KeptEventsPage] for its fields.
type KeptEventsPage = views.KeptEventsPage

// KeptEvent is one stored registry notification of a [KeptEventsPage].
type KeptEvent = views.KeptEvent

// Kinds of stored notifications: unrecognized and undeliverable.
const (
	OddEvents  = views.OddEvents
	DeadEvents = views.DeadEvents
)

// KeptEvents returns a page of the registry notifications that were not recognized or could not be delivered.
func (c *Client) KeptEvents(ctx context.Context, req KeptEventsRequest) (KeptEventsPage, error) {
	q := url.Values{}
	if req.After != "" {
		q.Set("after", req.After)
	}
	if req.Limit > 0 {
		q.Set("n", strconv.Itoa(req.Limit))
	}
	var page KeptEventsPage
	err := c.call(ctx, http.MethodGet, "events/"+url.PathEscape(req.Kind)+"?"+q.Encode(), nil, &page)
	return page, err
}
