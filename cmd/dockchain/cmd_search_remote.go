package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
)

// searchClient is the part of the API that printSearch uses.
type searchClient interface {
	SearchPage(context.Context, api.SearchRequest) (api.SearchPage, error)
	cacheDetailer
	BriefStatus(context.Context) (api.Status, error)
}

// printSearch runs a search, prints its results and returns the final page. On a terminal it says who will see the
// query before it asks index nodes, and prints the first page's local results without waiting for them. If insists is
// true, it asks them even if the node lacks only long logs.
func printSearch(
	ctx context.Context, u *ui, c searchClient, req api.SearchRequest, insists bool,
) (api.SearchPage, error) {
	first := req
	first.Remote = req.Remote && !u.isTableOnTerminal()
	page, err := c.SearchPage(ctx, first)
	if req.Remote && !first.Remote && errors.Is(err, api.ErrOverQuota) { // index nodes may know this author
		page.Remote, err = &api.RemoteSearch{State: api.RemoteAvailable}, nil
	}
	if err == nil && insists && !first.Remote && (page.Remote == nil || page.Remote.State == api.RemoteOptional) {
		page, err = c.SearchPage(ctx, req)
	}
	if err != nil {
		return page, err
	}
	show := func(found []api.Found) error {
		addCacheDetails(ctx, u, c, found, func(f api.Found) (string, *api.Cached) { return f.Digest, f.Cached })
		var behind []string
		for _, f := range found {
			behind = append(behind, f.Behind)
		}
		defer u.warnBehind(behind...)
		return u.print(searchView(u, found))
	}
	if !req.Remote || page.Remote == nil || page.Remote.State != api.RemoteAvailable {
		return page, show(page.Results)
	}

	// An offset counts rows of the merged list, so later pages wait for it.
	var printed []api.Found
	if req.Offset == 0 && len(page.Results) > 0 {
		printed = page.Results
		if err := show(printed); err != nil {
			return page, err
		}
	}
	if err := noteSearchAudience(ctx, u, c); err != nil {
		return page, err
	}
	u.startSpinner("waiting for index nodes")
	if page, err = c.SearchPage(ctx, req); err != nil {
		return page, err
	}
	added := slices.DeleteFunc(slices.Clone(page.Results), func(f api.Found) bool {
		return slices.ContainsFunc(printed, func(p api.Found) bool { return p.Ref == f.Ref && p.Digest == f.Digest })
	})
	if len(added) == 0 {
		return page, nil
	}
	return page, show(added)
}

// noteSearchAudience prints a notice of who will receive the query.
func noteSearchAudience(ctx context.Context, u *ui, c searchClient) error {
	s, err := c.BriefStatus(ctx)
	if err != nil {
		return err
	}
	audience := "strangers"
	if s.Private != nil {
		audience = "members of " + s.Private.Name
	}
	u.note("asking index nodes: %s see your query (turn off with --remote=false)", audience)
	return nil
}

// reportCoverage names the index nodes that answered, or says why the search is incomplete. If required is true, an
// incomplete search is an error that wraps errPartial.
func reportCoverage(u *ui, r *api.RemoteSearch, required bool) error {
	if r == nil {
		return nil
	}
	if len(r.Answered) > 0 {
		u.note("%d of %s answered: %s", len(r.Answered), plural(r.Asked, "index node"), shortIDs(joinWithAnd(r.Answered)))
		return nil
	}
	reason, next := incompleteReason(r.State)
	text := "the search is incomplete: " + reason
	if required {
		return &nameError{fmt.Errorf("%w: %s", errPartial, text), next}
	}
	u.note("%s", text)
	u.note("%s", u.advice(next))
	return nil
}

// incompleteReason explains a RemoteSearch.State without an answer, and suggests a next step.
func incompleteReason(state string) (reason, next string) {
	switch state {
	case api.RemoteAvailable:
		return "this node keeps only part of the network", "add --remote to send the query to index nodes"
	case api.RemoteOptional:
		return "this node lacks the newer parts of very long logs", "add --remote to send the query to index nodes"
	case api.RemoteOff:
		return "remote search is off", "to turn it on: dockchain run --remote-search"
	case api.RemoteOffline:
		return "no node is running to ask index nodes", "start one with dockchain run"
	case api.RemoteWithheld:
		return "private names are not sent to index nodes", "search without aliases and names from private networks"
	}
	return "no index node answered", "try again, or keep everything with dockchain run --full-index"
}
