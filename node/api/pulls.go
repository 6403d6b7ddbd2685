package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// PullRecord describes one pull by a client of the node's registry, and where its bytes came from. [Client.Pulls] and
// [Client.SitePulls] list these records.
//
// See [transfers.PullRecord] for its fields.
type PullRecord = transfers.PullRecord

// PullsRequest selects the pulls that [Client.Pulls] and [Client.SitePulls] list. The zero value selects the latest 20.
// Set Limit for more, or Running for only those in progress.
//
// See [transfers.PullsRequest] for its fields.
type PullsRequest = transfers.PullsRequest

// States of a PullRecord.
const (
	PullRunning = transfers.PullRunning
	PullDone    = transfers.PullDone
	PullFailed  = transfers.PullFailed
)

type PullsResponseBody struct {
	Pulls  []PullRecord `json:"pulls"`
	Silent []SiteMember `json:"silent,omitempty"` // the members whose pulls are missing
	Missed int          `json:"missed,omitempty"` // their number
}

func pullsQuery(req PullsRequest) url.Values {
	q := url.Values{}
	if req.Limit != 0 {
		q.Set("limit", strconv.Itoa(req.Limit))
	}
	if req.After != 0 {
		q.Set("after", strconv.FormatUint(req.After, 10))
	}
	if req.Running {
		q.Set("running", "true")
	}
	return q
}

// Pulls lists what clients pulled through the node's registry, the newest first.
func (c *Client) Pulls(ctx context.Context, req PullsRequest) ([]PullRecord, error) {
	var res PullsResponseBody
	err := c.call(ctx, http.MethodGet, "pulls?"+pullsQuery(req).Encode(), nil, &res)
	return res.Pulls, err
}
