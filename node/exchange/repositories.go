package exchange

import (
	"context"
	"net/url"

	"github.com/opencontainers/go-digest"
)

// Tags lists up to limit tags of an author's repository, AUTHOR/REPO, after the given
// one ("": from the first), in ascending order of bytes. What its author takes back is
// not among them. ErrNotFound where the author has no such repository.
func (x *Exchange) Tags(ctx context.Context, name, after string, limit int) ([]string, error) {
	return x.services().Fetcher.Tags(ctx, name, after, limit)
}

// TagsOf lists the tags of an author's repository that stand for an image, by the digest
// of its root. It asks nobody.
func (x *Exchange) TagsOf(_ context.Context, name string, d digest.Digest) ([]string, error) {
	return x.services().Catalog.TagsOf(name, d)
}

// Repositories lists up to limit repositories of this node's author after the given one, in the form "me/app".
func (x *Exchange) Repositories(_ context.Context, after string, limit int) ([]string, error) {
	return x.services().Catalog.OwnRepositories(after, limit)
}

// UpstreamTags asks another registry for a page of the tags of a repository, HOST/REPO.
// The query says which, as that registry wants it: n and last, or what next was before.
// An empty next is that of the last page.
func (x *Exchange) UpstreamTags(
	ctx context.Context, name string, query url.Values,
) (tags []string, next url.Values, err error) {
	return x.services().Tags.List(ctx, name, query)
}
