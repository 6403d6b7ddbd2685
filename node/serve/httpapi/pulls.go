package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) pulls(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (api.PullsResponseBody, error) {
		req, err := pullsRequest(r.URL.Query())
		if err != nil {
			return api.PullsResponseBody{}, err
		}
		site, err := s.isSiteRequest(r.URL.Query())
		if err != nil {
			return api.PullsResponseBody{}, err
		}
		if site {
			list, silent, err := s.Site.SitePulls(ctx, req)
			return api.PullsResponseBody{Pulls: orEmpty(list), Silent: silent, Missed: len(silent)}, err
		}
		list, err := s.backend.Transfers.Pulls(ctx, req)
		return api.PullsResponseBody{Pulls: orEmpty(list)}, err
	})
}

func pullsRequest(q url.Values) (req api.PullsRequest, err error) {
	if q.Has("after") {
		if req.After, err = indexOf(q, "after"); err != nil {
			return req, err
		}
	}
	if q.Has("running") {
		if req.Running, err = strconv.ParseBool(q.Get("running")); err != nil {
			return req, fmt.Errorf("%w: running must be true or false: %.100q", api.ErrBadRequest, q.Get("running"))
		}
	}
	req.Limit, err = limitOf(q)
	return req, err
}
