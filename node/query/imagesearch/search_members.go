package imagesearch

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/cache/listing"
)

// listCached returns this node's cached images. If site is set, members' images that may match q follow.
func (x Service) listCached(ctx context.Context, q index.Query, site bool) ([]listing.CachedImage, error) {
	own, err := x.deps.Cache.List()
	if err != nil || !site || q.Among != nil || x.cfg.NoRemoteSearch {
		return own, err
	}
	f := newNameFilter(q, x.deps.Catalog.Normalize)
	others, err := x.searchMembers(ctx, own, append(f.words, f.repo, f.tag, f.digest)...)
	return append(own, others...), err
}

// lookUpAtMembers returns members' images that may be called want, and the other tags of its repository.
func (x Service) lookUpAtMembers(ctx context.Context, own []listing.CachedImage, want cachedName) ([]listing.CachedImage, error) {
	others, err := x.searchMembers(ctx, own, want.repo, want.digest)
	mayBeCut := len(own)+len(others) >= listing.MaxMemberMatches
	if err == nil && want.digest == "" && mayBeCut && len(want.among(others)) == 0 {
		exact, err := x.searchMembers(ctx, slices.Concat(own, others), want.String())
		return append(others, exact...), err
	}
	return others, err
}

// searchMembers asks the site, unless a term belongs to a private network, in which the site's members need not be.
func (x Service) searchMembers(ctx context.Context, own []listing.CachedImage, terms ...string) ([]listing.CachedImage, error) {
	terms = slices.DeleteFunc(terms, func(term string) bool { return term == "" })
	if !x.deps.Cache.HasSite() || (x.deps.NamesPrivate != nil && x.deps.NamesPrivate(ctx, terms)) {
		return nil, nil
	}
	return x.deps.Cache.SearchMembers(ctx, own, terms)
}
