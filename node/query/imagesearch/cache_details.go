package imagesearch

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// CacheDetails returns the details of each HOST/REPO@DIGEST in names. The images need not be cached on this node.
func (x Service) CacheDetails(ctx context.Context, names []string) ([]api.CacheDetails, error) {
	if len(names) > api.MaxCacheDetails {
		return nil, fmt.Errorf("%w: more than %d images", api.ErrBadRequest, api.MaxCacheDetails)
	}
	ids := make([]listing.ImageID, len(names))
	for i, name := range names {
		ref, err := upstream.ParseRef(name)
		if err != nil || ref.Digest == "" {
			return nil, fmt.Errorf("%w: %.100q is not HOST/REPO@DIGEST", api.ErrBadRequest, name)
		}
		ids[i] = listing.ImageID{Repository: ref.Repository(), Digest: ref.Digest}
	}
	var all []api.CacheDetails
	for batch := range slices.Chunk(ids, api.MaxHolderQuery) {
		details, err := x.detailsOf(ctx, batch...)
		if err != nil {
			return nil, err
		}
		all = append(all, details...)
	}
	return all, nil
}

// detailsOf counts the images' signatures, and sends one request to each member.
func (x Service) detailsOf(ctx context.Context, ids ...listing.ImageID) ([]api.CacheDetails, error) {
	all := make([]api.CacheDetails, len(ids))
	for i, id := range ids {
		signatures, err := x.deps.Signatures.CachedSignatures(ctx, access.As(access.Local), id.Repository, id.Digest)
		if err != nil {
			return nil, err
		}
		all[i].Signatures = len(signatures)
	}
	if !x.deps.Cache.HasSite() {
		return all, nil
	}
	holders, err := x.deps.Cache.Holders(ctx, ids)
	if err != nil {
		return nil, err
	}
	for i := range all {
		all[i].Members, all[i].MembersUnknown = holders.Of[i], holders.Unknown
	}
	return all, nil
}
