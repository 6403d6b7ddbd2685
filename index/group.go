package index

import "context"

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
