package index

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/blevesearch/bleve/v2"

	"github.com/dockchains/dockchain/internal/versions"
)

// sharedNameOf is the inverse of nameID. It reports false for the ID of another kind of document.
func sharedNameOf(id []byte) (string, bool) {
	if name, ok := bytes.CutPrefix(id, []byte(nameID(""))); ok {
		return string(name), true
	}
	return "", false
}

// pickSharedTags sets the tag of each shared image on a page to the best one, and of equal ones to the last to get its
// present digest. If platform is set, it picks a tag with that platform where there is one.
func (index *Index) pickSharedTags(ctx context.Context, page []*result, platform string) (err error) {
	var names []string
	for _, res := range page {
		if len(res.sharedNames) > 1 {
			names = append(names, res.sharedNames...)
		}
	}
	if names, err = index.sharedFor(ctx, names, platform); err != nil {
		return err
	}
	since := map[string]string{} // as YYYY-MM-DD
	for batch := range slices.Chunk(names, maxBatch) {
		counts, err := index.countShares(ctx, batch)
		if err != nil {
			return err
		}
		for name, c := range counts {
			since[name] = c.sorted[0].first
		}
	}
	compare := func(a, b string) int {
		_, tagA := splitName(a)
		_, tagB := splitName(b)
		byAge := strings.Compare(since[a], since[b])
		if since[a] == "" || since[b] == "" { // one lacks the platform, or only an index node knows it
			return cmp.Or(byAge, versions.Compare(tagA, tagB), strings.Compare(a, b))
		}
		return cmp.Or(versions.Compare(tagA, tagB), byAge, strings.Compare(a, b))
	}
	for _, res := range page {
		if len(res.sharedNames) > 1 {
			_, res.hit.Tag = splitName(slices.MaxFunc(res.sharedNames, compare))
		}
	}
	return nil
}

// sharedFor removes the names of shared images that lack platform, unless that is empty.
func (index *Index) sharedFor(ctx context.Context, names []string, platform string) ([]string, error) {
	if platform == "" {
		return names, nil
	}
	known, err := index.Known(ctx, 1, names...)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(names, func(name string) bool {
		k := known[name]
		return k == nil || len(k.Said) == 0 || !slices.Contains(platformTerms(k.Said[0].Platforms), platform)
	}), nil
}

// maxPlatformChecks limits the shared images whose platforms a search looks up for its counts. Each takes about 50 µs.
const maxPlatformChecks = 2000

// withSharedPlatform narrows q to exclude the shared images in source that lack a platform, unless there are too many
// to check. Their documents have no platforms, because these depend on which sharers the user believes.
func (index *Index) withSharedPlatform(ctx context.Context, source *Index, q query, platform string) (query, error) {
	names, err := source.matchShared(ctx, q)
	if err != nil || len(names) == 0 || len(names) > maxPlatformChecks {
		return q, err
	}
	if names, err = index.sharedFor(ctx, names, platform); err != nil {
		return nil, err
	}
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
