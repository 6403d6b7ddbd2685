package index

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/blevesearch/bleve/v2"
)

// filters returns the clauses for the query's non-text filters. Images from other registries have no labels and are
// not filtered by platform; [Index.Known] returns their platforms, and grouped searches add withSharedPlatform.
func (index *Index) filters(ctx context.Context, q Query) ([]query, error) {
	both := []query{}
	if q.Repo != "" {
		both = append(both, exact(fieldRepo, q.Repo))
	}
	if q.Tag != "" {
		both = append(both, q.tagClause())
	}
	releases := q.releaseClauses()
	if len(releases) == 0 {
		return append(both, exact(fieldKind, kindSearchable)), nil
	}
	one := allOf(append(releases, q.kindOfRelease())...)
	if len(q.Labels) > 0 || q.Authors != nil {
		return append(both, one), nil
	}
	shared := []query{exact(fieldKind, kindShared)}
	if q.Among != nil {
		shared = append(shared, bleve.NewDocIDQuery(nameIDs(q.Among.Names)))
	}
	if q.Author != "" {
		shared = append(shared, exact(fieldPreferredBy, q.Author))
	}
	if q.Digest != "" || q.Infohash != "" {
		ids, err := index.sharedAs(ctx, q)
		if err != nil {
			return nil, err
		}
		shared = append(shared, bleve.NewDocIDQuery(ids))
	}
	return append(both, anyOf(one, allOf(shared...))), nil
}

// releaseClauses returns the filter clauses that are specific to release documents.
func (q Query) releaseClauses() []query {
	var fs []query
	for field, value := range map[string]string{
		fieldAuthor: q.Author, fieldPlatform: q.Platform, fieldDigest: q.Digest, fieldInfohash: q.Infohash,
	} {
		if value != "" {
			fs = append(fs, exact(field, value))
		}
	}
	for k, v := range q.Labels {
		if v == "" {
			fs = append(fs, exact(fieldLabel, k))
		} else {
			fs = append(fs, exact(fieldLabel, k+"="+v))
		}
	}
	if q.Authors != nil {
		fs = append(fs, oneOf(fieldAuthor, q.Authors))
	}
	if q.Among != nil {
		fs = append(fs, oneOf(fieldInfohash, q.Among.Infohashes))
	}
	if q.wantsReferrers() {
		fs = append(fs, q.kindOfRelease())
	}
	return fs
}

func (q Query) kindOfRelease() query {
	if q.wantsReferrers() {
		return anyOf(exact(fieldKind, kindRelease), exact(fieldKind, kindReferrers))
	}
	return exact(fieldKind, kindRelease)
}

func (q Query) wantsReferrers() bool {
	return q.Digest != "" || q.Infohash != "" || referrersTag().MatchString(q.Tag) ||
		slices.ContainsFunc(strings.Fields(q.Text), referrersTag().MatchString)
}

// sharedAs returns the document IDs of the external image names (HOST/REPO:TAG) under which someone shares the image
// with q's digest or infohash.
func (index *Index) sharedAs(ctx context.Context, q Query) ([]string, error) {
	var clauses []query
	for _, value := range []string{q.Digest, q.Infohash} {
		if value != "" {
			clauses = append(clauses, exact(fieldShareKeys, shortHash(value)))
		}
	}
	names, err := index.namesIn(ctx, allOf(clauses...))
	return nameIDs(names), err
}

// NamesOf returns the names in other registries (HOST/REPO:TAG) under which authors share any of the given torrents.
func (index *Index) NamesOf(ctx context.Context, infohashes []string) ([]string, error) {
	terms := make([]string, len(infohashes))
	for i, ih := range infohashes {
		terms[i] = shortHash(ih)
	}
	names, err := index.namesIn(ctx, oneOf(fieldShareKeys, terms))
	if err != nil {
		return nil, fmt.Errorf("looking up the names of images: %w", err)
	}
	return names, nil
}

// namesIn searches the records of who shares which image from another registry, and returns the distinct image names
// (HOST/REPO:TAG) in those that match q.
func (index *Index) namesIn(ctx context.Context, q query) (names []string, err error) {
	said, err := index.count(ctx, fieldClaim, q)
	for term := range said {
		full, _, _ := strings.Cut(term, " ")
		names = append(names, full)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

func nameIDs(names []string) []string {
	ids := make([]string, len(names))
	for i, full := range names {
		ids[i] = nameID(full)
	}
	return ids
}
