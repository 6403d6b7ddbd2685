package imagesearch

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/index"
)

// resembledName returns the user's name for the repository that h looks like, or "".
func (x Service) resembledName(h index.Hit) string {
	if h.LooksLike.Author == "" {
		return h.LooksLike.Name
	}
	return strings.TrimSuffix(x.deps.Catalog.RefOf(h.LooksLike.Author, h.LooksLike.Name, "latest"), ":latest")
}

// looksLike returns the lookalike mark that a search gives to the release r, or "".
func (x Service) looksLike(ctx context.Context, r index.Record) string {
	hits, _, err := x.deps.Index.Search(ctx, index.Query{Author: string(r.Author), Repo: r.Repo, Limit: 1})
	if err != nil || len(hits) == 0 { // an image can be shown without the index
		return ""
	}
	return x.resembledName(hits[0])
}
