package mirror

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

// ListTags returns a page of the tags of an upstream repository (HOST/REPO), and the query for the next page, which is
// empty after the last. In an outage, it lists the tags that this node and its members have cached.
func (p *Puller) ListTags(
	ctx context.Context, who access.Requester, name string, query url.Values,
) (tags []string, next url.Values, err error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if p.deps.Registries == nil {
		return nil, nil, errdefs.ErrOffline
	}
	var cached []string
	hasCached := func(ctx context.Context) bool {
		if cached == nil && !p.deps.Restricted.Has(ref) {
			cached = p.tags.servableTags(ctx, who, ref)
		}
		return cached != nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asking, stop := cancelWhen(ctx, errRegistrySilent, p.tags.health.timeout(ref, p.tags.pullConfig.Soon), hasCached)
	tags, next, err = p.deps.Registries.As(who.Identity(), nil).Tags(asking, ref, query)
	if stop(); err == nil {
		return tags, next, nil
	}
	err = errdefs.UpstreamError(wrapTimeout(asking, err))
	facts := p.tags.registryFacts(who, ref, p.tags.classify(ctx, ref, err))
	facts.hasImage = facts.registry.isOutage() && hasCached(ctx)
	if decideTag(facts) != serveOld {
		return nil, nil, err
	}
	tags, next = tagPage(cached, query)
	return tags, next, nil
}

// tagPage returns the part of the sorted tags that the parameters last and n select.
func tagPage(tags []string, query url.Values) (page []string, next url.Values) {
	page = slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return tag <= query.Get("last") })
	n, err := strconv.Atoi(query.Get("n"))
	switch {
	case err != nil, n < 0, n >= len(page):
		return page, nil
	case n == 0:
		return nil, nil
	}
	return page[:n], url.Values{"n": {strconv.Itoa(n)}, "last": {page[n-1]}}
}

// servableTags returns the sorted tags of ref's repository that who can pull in an outage, or nil.
func (ts *Tags) servableTags(ctx context.Context, who access.Requester, ref upstream.Ref) (tags []string) {
	all := ts.storedTags(who, ref)
	if ts.mayQueryMembers(ref) {
		all = append(all, ts.tagsAtMembers(ctx, ref, listCached)...)
	}
	for _, t := range all {
		if _, refusal := ts.recall(who, t); refusal == nil && t.Repository() == ref.Repository() {
			tags = append(tags, t.Tag)
		}
	}
	slices.Sort(tags)
	return slices.Compact(tags)
}

// storedTags returns the tags of ref's repository whose manifests who may get from this node, newest first.
func (ts *Tags) storedTags(who access.Requester, ref upstream.Ref) (tags []upstream.Ref) {
	all := ts.cachedTags(ref.Repository() + ":")
	for t := range all {
		if _, ok := ts.storedImage(who, t); ok {
			tags = append(tags, t)
		}
	}
	slices.SortFunc(tags, func(a, b upstream.Ref) int { return all[b].Checked.Compare(all[a].Checked) })
	return tags
}
