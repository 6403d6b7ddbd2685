package imagesearch

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// normalizeNames spells the names of authors' images in a query as fetch reads them, and makes their digests filters.
func (x Service) normalizeNames(query string) string {
	if len(query) > index.MaxText { // the parser refuses it
		return query
	}
	for word := range strings.FieldsSeq(query) {
		name := x.deps.Catalog.Normalize(word)
		if _, ok := x.deps.Catalog.AuthorIn(name); ok {
			query = strings.Replace(query, word, strings.Replace(name, "@", " ", 1), 1)
		}
	}
	return query
}

// namedAuthor returns the author whom the first word of text, up to a slash, stands for, or "".
func (x Service) namedAuthor(text string) ledger.AuthorID {
	first, _, _ := strings.Cut(text, " ")
	author, _ := x.deps.Catalog.AuthorIn(first + "/")
	return author
}

// linkedRelease returns the release that query names, if it is a magnet link. The index lacks replaced releases, so ok
// is false for a valid one of those, whose image may be found under other tags.
func (x Service) linkedRelease(ctx context.Context, query string) (_ authorlog.Release, ok bool) {
	t, err := x.deps.Catalog.ParseTarget(query)
	if err != nil || t.Magnet == nil || t.Author == "" {
		return authorlog.Release{}, false
	}
	all, _ := x.deps.Catalog.Releases(ctx, t) // the search is only wider after an error
	if len(all) == 0 {
		return authorlog.Release{}, false
	}
	r := all[0]
	return r, t.ShowsName(r.Repo+":"+r.Tag) && (r.IsCurrent || r.Revoked != "")
}
