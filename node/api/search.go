package api

import (
	"context"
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
