package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
)

func (s *server) search(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (page api.SearchPage, err error) {
		req, err := searchRequest(r.URL.Query())
		if err != nil {
			return page, err
		}
		page, err = s.backend.Images.SearchPage(ctx, req)
		page.Results = orEmpty(page.Results)
		return page, err
	})
}

func searchRequest(q url.Values) (api.SearchRequest, error) {
	req := api.SearchRequest{Query: q.Get("q"), Platform: q.Get("platform"), Author: q.Get("author"), Signer: q.Get("signer")}
	switches := map[string]*bool{
		"local": &req.Local, "group": &req.Group, "remote": &req.Remote, "cached": &req.Cached, "line": &req.Line,
		"site": &req.Site,
	}
	for name, into := range switches {
		switch text := q.Get(name); text {
		case "", "false":
		case "true":
			*into = true
		default:
			return req, fmt.Errorf("%w: %s must be true or false, not %.100q", api.ErrBadRequest, name, text)
		}
	}
	for name, into := range map[string]*int{"limit": &req.Limit, "offset": &req.Offset} {
		text := q.Get(name)
		if text == "" {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return req, fmt.Errorf("%w: %s must be a number, 0 or more: %q", api.ErrBadRequest, name, text)
		}
		*into = n
	}
	return req, nil
}
