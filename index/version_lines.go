package index

import (
	"context"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/dockchains/dockchain/internal/versions"
)

// tagClause matches q.Tag, and the versions of its line if q asks for them.
func (q Query) tagClause() query {
	if q.Line {
		return anyOf(exact(fieldTag, q.Tag), exact(fieldLine, versions.Line(q.Tag)))
	}
	return exact(fieldTag, q.Tag)
}

// preferExactTag returns set without the other tags of each repository that has tag. It decides for each repository,
// so that a stranger's tag cannot hide anyone else's versions.
func (r *reader) preferExactTag(ctx context.Context, set docSet, tag string) (docSet, error) {
	kept, err := r.match(ctx, exact(fieldTag, tag), set)
	if err != nil || kept.len() == 0 || kept.len() == set.len() {
		return set, err
	}
	trust := map[repoHash]uint16{} // of the exact tag; strangers can add tags to a shared repository
	err = r.scan(ctx, kept, func(_ *segmentReader, ranks *segmentRanks, docs []uint32) error {
		for _, doc := range docs {
			trust[ranks.repos[doc]] = ranks.sortBits[doc] & byPreferred
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return kept, r.scan(ctx, set, func(s *segmentReader, ranks *segmentRanks, docs []uint32) error {
		kept[slices.Index(r.segments, s)].Or(roaring.BitmapOf(slices.DeleteFunc(docs, func(doc uint32) bool {
			ofExact, ok := trust[ranks.repos[doc]]
			return ok && ofExact >= ranks.sortBits[doc]&byPreferred
		})...))
		return nil
	})
}
