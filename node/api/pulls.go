package api

import (
	"context"
	"fmt"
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

type pullsResponse struct {
	Pulls  []PullRecord `json:"pulls"`
	Silent []SiteMember `json:"silent,omitempty"` // the members whose pulls are missing
	Missed int          `json:"missed,omitempty"` // their number
}

func (s *server) pulls(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (pullsResponse, error) {
		req, err := pullsRequest(r.URL.Query())
		if err != nil {
			return pullsResponse{}, err
		}
		site, err := s.isSiteRequest(r.URL.Query())
		if err != nil {
			return pullsResponse{}, err
		}
		if site {
			list, silent, err := s.Site.SitePulls(ctx, req)
			return pullsResponse{orEmpty(list), silent, len(silent)}, err
		}
		list, err := s.backend.Transfers.Pulls(ctx, req)
		return pullsResponse{Pulls: orEmpty(list)}, err
	})
}

func pullsRequest(q url.Values) (req PullsRequest, err error) {
	if q.Has("after") {
		if req.After, err = indexOf(q, "after"); err != nil {
			return req, err
		}
	}
	if q.Has("running") {
		if req.Running, err = strconv.ParseBool(q.Get("running")); err != nil {
			return req, fmt.Errorf("%w: running must be true or false: %.100q", ErrBadRequest, q.Get("running"))
		}
	}
	req.Limit, err = limitOf(q)
	return req, err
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
	var res pullsResponse
	err := c.call(ctx, http.MethodGet, "pulls?"+pullsQuery(req).Encode(), nil, &res)
	return res.Pulls, err
}
