package index

import "context"

// repoSlots is the size of the small tables that save most documents a map lookup, which would be the main cost of
// grouping.
const repoSlots = 1 << 10

func (h repoHash) slot() int { return int(h >> 32 % repoSlots) }

// countTags returns how many documents of set each repository has.
func (r *reader) countTags(ctx context.Context, set docSet) (map[repoHash]int, error) {
	type tally struct {
		repo repoHash
		tags int
	}
	counts := map[repoHash]int{}
	flush := func(t tally) {
		if t.tags > 0 {
			counts[t.repo] += t.tags
		}
	}
	var recent [repoSlots]tally // a log is indexed in batches, so a repository's tags are mostly close together
	err := r.scan(ctx, set, func(_ *segmentReader, ranks *segmentRanks, docs []uint32) error {
		for _, doc := range docs {
			repo := ranks.repos[doc]
			t := &recent[repo.slot()]
			if t.repo != repo {
				flush(*t)
				*t = tally{repo: repo}
			}
			t.tags++
		}
		return nil
	})
	for _, t := range recent {
		flush(t)
	}
	return counts, err
}

// pickTags points each result at its repository's best tag in set. The tags of shared images have no common
// log that would order them, so it only lists them for Index.pickSharedTags.
func (r *reader) pickTags(ctx context.Context, set docSet, results []*result) error {
	var bySlot [repoSlots][]*result
	for _, res := range results {
		bySlot[res.repo.slot()] = append(bySlot[res.repo.slot()], res)
	}
	return r.scan(ctx, set, func(s *segmentReader, ranks *segmentRanks, docs []uint32) error {
		for _, doc := range docs {
			for _, res := range bySlot[ranks.repos[doc].slot()] {
				// A stranger's tag must not take the rank that a preferred author's tag has earned.
				if res.repo != ranks.repos[doc] || ranks.sortBits[doc]&byPreferred != res.sortBits&byPreferred {
					continue
				}
				if err := res.consider(docAddress{s, doc}); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// consider offers doc, a tag of the result's repository, as the one to show.
func (res *result) consider(doc docAddress) error {
	key, err := doc.tagKey()
	if err != nil {
		return err
	}
	if key.isShared {
		id, err := doc.id()
		name, _ := sharedNameOf(id)
		res.sharedNames = append(res.sharedNames, name)
		return err
	}
	order, err := compareTags(doc, res.doc)
	if order < 0 {
		res.doc = doc
	}
	return err
}
