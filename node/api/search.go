package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/query/imagesearch"
)

// SearchPage is the result of [Client.SearchPage]: one page of matching images, the total number of matches, and
// whether any may be missing.
//
// See [imagesearch.SearchPage] for its fields.
type SearchPage = imagesearch.SearchPage

// Parts of search results.
type (
	RemoteSearch = imagesearch.RemoteSearch
	Cached       = authorlog.Cached
	CacheHolder  = authorlog.CacheHolder
)

// Values of RemoteSearch.State.
const (
	RemoteAvailable  = imagesearch.RemoteAvailable
	RemoteOptional   = imagesearch.RemoteOptional
	RemoteAnswered   = imagesearch.RemoteAnswered
	RemoteUnanswered = imagesearch.RemoteUnanswered
	RemoteOff        = imagesearch.RemoteOff
	RemoteOffline    = imagesearch.RemoteOffline
	RemoteWithheld   = imagesearch.RemoteWithheld
)

func (s *server) search(w http.ResponseWriter, r *http.Request) {
	respond(w, r, func(ctx context.Context) (page SearchPage, err error) {
		req, err := searchRequest(r.URL.Query())
		if err != nil {
			return page, err
		}
		page, err = s.backend.Images.SearchPage(ctx, req)
		page.Results = orEmpty(page.Results)
		return page, err
	})
}

func searchRequest(q url.Values) (SearchRequest, error) {
	req := SearchRequest{Query: q.Get("q"), Platform: q.Get("platform"), Author: q.Get("author"), Signer: q.Get("signer")}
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
			return req, fmt.Errorf("%w: %s must be true or false, not %.100q", ErrBadRequest, name, text)
		}
	}
	for name, into := range map[string]*int{"limit": &req.Limit, "offset": &req.Offset} {
		text := q.Get(name)
		if text == "" {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil || n < 0 {
			return req, fmt.Errorf("%w: %s must be a number, 0 or more: %q", ErrBadRequest, name, text)
		}
		*into = n
	}
	return req, nil
}

// Search returns a page of results and the total number of matches.
func (c *Client) Search(ctx context.Context, req SearchRequest) ([]Found, int, error) {
	page, err := c.SearchPage(ctx, req)
	return page.Results, page.Total, err
}

// SearchPage is like [Client.Search], but also reports whether the results are complete.
func (c *Client) SearchPage(ctx context.Context, req SearchRequest) (SearchPage, error) {
	q := url.Values{"q": {req.Query}}
	for name, value := range map[string]string{"platform": req.Platform, "author": req.Author, "signer": req.Signer} {
		if value != "" {
			q.Set(name, value)
		}
	}
	switches := map[string]bool{
		"local": req.Local, "group": req.Group, "remote": req.Remote, "cached": req.Cached, "line": req.Line,
		"site": req.Site,
	}
	for name, value := range switches {
		if value {
			q.Set(name, "true")
		}
	}
	for name, value := range map[string]int{"limit": req.Limit, "offset": req.Offset} {
		if value != 0 {
			q.Set(name, strconv.Itoa(value))
		}
	}
	var page SearchPage
	err := c.call(ctx, http.MethodGet, "search?"+q.Encode(), nil, &page)
	return page, err
}
