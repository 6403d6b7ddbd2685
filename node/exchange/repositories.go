package exchange

import (
	"context"
	"net/url"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
)

// Tags lists up to limit tags of the repository name (AUTHOR/REPO) in byte order, starting after the tag after ("" for
// the first page). It omits revoked tags. It returns ErrNotFound if the author has no such repository.
func (x *Exchange) Tags(ctx context.Context, name, after string, limit int) ([]string, error) {
	return x.services().Fetcher.Tags(ctx, name, after, limit)
}

// TagsOf lists the tags of an author's repository that point to the manifest or index d. It contacts no peers.
func (x *Exchange) TagsOf(_ context.Context, name string, d digest.Digest) ([]string, error) {
	return x.services().Catalog.TagsOf(name, d)
}

// Repositories lists up to limit repositories of this node's author after the given one, in the form "me/app".
func (x *Exchange) Repositories(_ context.Context, after string, limit int) ([]string, error) {
	return x.services().Catalog.OwnRepositories(after, limit)
}

// UpstreamTags fetches one page of tags of HOST/REPO from the upstream registry. query holds the paging parameters: n
// and last, or the next value of the previous call. next is empty on the last page.
func (x *Exchange) UpstreamTags(
	ctx context.Context, name string, query url.Values,
) (tags []string, next url.Values, err error) {
	return x.services().Puller.ListTags(ctx, access.As(access.Local), name, query)
}
