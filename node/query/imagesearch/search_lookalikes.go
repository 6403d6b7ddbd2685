package imagesearch

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
)

// resembledName returns the user's name for the repository that h looks like, or "".
func (x Service) resembledName(h index.Hit) string {
	if x.imitatesAuthor(h.Record) {
		return h.Repo
	}
	if h.LooksLike.Author == "" {
		return h.LooksLike.Name
	}
	return strings.TrimSuffix(x.deps.Catalog.RefOf(h.LooksLike.Author, h.LooksLike.Name, "latest"), ":latest")
}

// imitatesAuthor reports whether r is a stranger's release whose repository begins with the name of a known author.
func (x Service) imitatesAuthor(r index.Record) bool {
	isKnown := func(author ledger.AuthorID) bool {
		ok, err := x.deps.Catalog.Trusts(author)
		return ok && err == nil
	}
	named, ok := x.deps.Catalog.AuthorIn(r.Repo)
	return ok && r.Author != "" && isKnown(named) && !isKnown(r.Author)
}

// looksLike returns the lookalike mark that a search gives to the release r, or "".
func (x Service) looksLike(ctx context.Context, r index.Record) string {
	hits, _, err := x.deps.Index.Search(ctx, index.Query{Author: string(r.Author), Repo: r.Repo, Limit: 1})
	if err != nil || len(hits) == 0 { // an image can be shown without the index
		return ""
	}
	return x.resembledName(hits[0])
}
