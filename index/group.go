package index

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/blevesearch/bleve/v2"
)

// countTags returns how many documents of set each repository has.
func (r *reader) countTags(ctx context.Context, set docSet) (map[repoHash]int, error) {
	counts := map[repoHash]int{}
	return counts, r.scan(ctx, set, func(_ *segmentReader, ranks *segmentRanks, docs []uint32) error {
		for _, doc := range docs {
			counts[ranks.repos[doc]]++
		}
		return nil
	})
}

// pickNewest points each result at its repository's latest release in set. The tags of shared images have no common
// log that would order them, so it only lists them for Index.pickNewestShared.
func (r *reader) pickNewest(ctx context.Context, set docSet, results []*result) error {
	byRepo := make(map[repoHash]*result, len(results))
	for _, res := range results {
		byRepo[res.repo] = res
	}
	return r.scan(ctx, set, func(s *segmentReader, ranks *segmentRanks, docs []uint32) error {
		for _, doc := range docs {
			res := byRepo[ranks.repos[doc]]
			// A stranger's tag must not take the rank that a preferred author's tag has earned.
			if res == nil || ranks.sortBits[doc]&byPreferred != res.sortBits&byPreferred {
				continue
			}
			if err := res.consider(docAddress{s, doc}); err != nil {
				return err
			}
		}
		return nil
	})
}

// consider offers doc, a tag of the result's repository, as the newest one.
func (res *result) consider(doc docAddress) error {
	id, err := doc.id()
	if err != nil {
		return err
	}
	if name, shared := sharedNameOf(id); shared {
		res.sharedNames = append(res.sharedNames, name)
		return nil
	}
	n, err := doc.logIndex()
	if n >= res.hit.Index {
		res.doc, res.hit.Index = doc, n
	}
	return err
}

// sharedNameOf is the inverse of nameID. It reports false for the ID of another kind of document.
func sharedNameOf(id []byte) (string, bool) {
	if name, ok := bytes.CutPrefix(id, []byte(nameID(""))); ok {
		return string(name), true
	}
	return "", false
}

// pickNewestShared sets the tag of a shared image's result to the one that got its present digest last.
func (index *Index) pickNewestShared(ctx context.Context, res *result) error {
	if len(res.sharedNames) < 2 {
		return nil
	}
	counts, err := index.countShares(ctx, res.sharedNames)
	if err != nil {
		return err
	}
	since := func(name string) string {
		if c := counts[name]; c != nil {
			return c.sorted[0].first
		}
		return "" // revoked meanwhile
	}
	_, res.hit.Tag = splitName(slices.MaxFunc(res.sharedNames, func(a, b string) int {
		return cmp.Or(strings.Compare(since(a), since(b)), strings.Compare(a, b))
	}))
	return nil
}

// withSharedPlatform narrows q to exclude the shared images in source that lack a platform. Their documents have no
// platforms, because these depend on which sharers the user believes.
func (index *Index) withSharedPlatform(ctx context.Context, source *Index, q query, platform string) (query, error) {
	names, err := source.matchShared(ctx, q)
	if err != nil || len(names) == 0 {
		return q, err
	}
	known, err := index.Known(ctx, 1, names...)
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		k := known[name]
		return k == nil || len(k.Said) == 0 || !slices.Contains(platformTerms(k.Said[0].Platforms), platform)
	})
	return allOf(q, anyOf(exact(fieldPlatform, platform), bleve.NewDocIDQuery(nameIDs(names)))), nil
}

// matchShared returns the names of the shared images that match q.
func (index *Index) matchShared(ctx context.Context, q query) (names []string, err error) {
	err = index.view(func(r *reader) error {
		set, err := r.match(ctx, allOf(q, exact(fieldKind, kindShared)), nil)
		if err != nil {
			return err
		}
		return r.scan(ctx, set, func(s *segmentReader, _ *segmentRanks, docs []uint32) error {
			for _, doc := range docs {
				id, err := docAddress{s, doc}.id()
				if err != nil {
					return err
				}
				name, _ := sharedNameOf(id)
				names = append(names, name)
			}
			return nil
		})
	})
	return names, err
}
