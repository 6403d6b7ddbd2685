package index

import (
	"context"

	"github.com/dockchains/dockchain/internal/tags"
)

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
	byRepo := make(map[repoHash]*result, len(results))
	var wanted [repoSlots]bool
	for _, res := range results {
		wanted[res.repo.slot()] = true
		byRepo[res.repo] = res
	}
	return r.scan(ctx, set, func(s *segmentReader, ranks *segmentRanks, docs []uint32) error {
		for _, doc := range docs {
			if !wanted[ranks.repos[doc].slot()] {
				continue
			}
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

// consider offers doc, a tag of the result's repository, as the one to show.
func (res *result) consider(doc docAddress) error {
	id, err := doc.id()
	if err != nil {
		return err
	}
	if name, shared := sharedNameOf(id); shared {
		res.sharedNames = append(res.sharedNames, name)
		return nil
	}
	tag, order := tagOf(id), 1
	if res.hit.Tag != "" {
		order = tags.Compare(tag, res.hit.Tag)
	}
	if order < 0 {
		return nil
	}
	n, err := doc.logIndex()
	if order > 0 || n >= res.hit.Index {
		res.doc, res.hit.Tag, res.hit.Index = doc, tag, n
	}
	return err
}
