package mirror

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// ListTags returns a page of the tags of an upstream repository (HOST/REPO), and the query for the next page, which is
// empty after the last. In an outage, it lists the tags that this node and its members have cached.
func (p *Puller) ListTags(
	ctx context.Context, who access.Requester, name string, query url.Values,
) (names []string, next url.Values, err error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if p.deps.Registries == nil {
		return nil, nil, api.ErrOffline
	}
	var cached []string
	hasCached := func(ctx context.Context) bool {
		if cached == nil && !p.deps.Restricted.Has(ref) {
			cached = p.deps.Tags.ServableTags(ctx, who, ref)
		}
		return cached != nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asking, stop := cancelWhen(ctx, tags.ErrRegistrySilent, p.deps.Tags.Patience(ref), hasCached)
	names, next, err = p.deps.Registries.As(who.Identity(), nil).Tags(asking, ref, query)
	if stop(); err == nil {
		return names, next, nil
	}
	err = api.UpstreamError(wrapTimeout(asking, err))
	if !p.deps.Tags.AllowsOldAnswer(ctx, who, ref, err, hasCached) {
		return nil, nil, explainDenial(who, name, err)
	}
	names, next = tagPage(cached, query)
	return names, next, nil
}

// tagPage returns the part of the sorted tags that the parameters last and n select.
func tagPage(names []string, query url.Values) (page []string, next url.Values) {
	page = slices.DeleteFunc(slices.Clone(names), func(tag string) bool { return tag <= query.Get("last") })
	n, err := strconv.Atoi(query.Get("n"))
	switch {
	case err != nil, n < 0, n >= len(page):
		return page, nil
	case n == 0:
		return nil, nil
	}
	return page[:n], url.Values{"n": {strconv.Itoa(n)}, "last": {page[n-1]}}
}
