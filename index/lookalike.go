package index

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
)

// Sharers are the people who share any image of a repository HOST/REPO.
type Sharers struct {
	Repo      string
	People    int
	Preferred []ledger.AuthorID
}

// Alike finds repositories whose names could be mistaken for repo (see [typed.Shape]), and returns who shares each.
// The first element is for repo itself. The others are the few most shared lookalikes, plus any shared by an author
// whom the user trusts. Alike returns nil if there is no lookalike.
func (index *Index) Alike(ctx context.Context, repo string) ([]Sharers, error) {
	others, err := index.lookalikes(ctx, repo)
	if err != nil {
		return nil, fmt.Errorf("looking up names like %s: %w", repo, err)
	}
	if len(others) == 0 {
		return nil, nil
	}
	var all []Sharers
	for _, r := range append([]string{repo}, others...) {
		people, err := index.count(ctx, fieldSharer, exact(fieldShareRepo, r))
		if err != nil {
			return nil, fmt.Errorf("counting the people who share %s: %w", r, err)
		}
		s := Sharers{Repo: r, People: len(people)}
		for _, friend := range index.preferred() {
			if people[string(friend)] > 0 {
				s.Preferred = append(s.Preferred, friend)
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// maxLookalikes limits how many similarly named repositories [Index.Alike] returns. Those shared by authors whom the
// user trusts do not count.
const maxLookalikes = 3

func (index *Index) lookalikes(ctx context.Context, repo string) ([]string, error) {
	if alone, err := index.hasNoLookalike(repo); alone || err != nil {
		return nil, err
	}
	of := exact(fieldShareKeys, lookalikeTerm(repo))
	shared, err := index.count(ctx, fieldShareRepo, of)
	if err != nil {
		return nil, err
	}
	delete(shared, repo)
	most := slices.SortedFunc(maps.Keys(shared), func(a, b string) int {
		return cmp.Or(shared[b]-shared[a], strings.Compare(a, b))
	})
	most = most[:min(len(most), maxLookalikes)]
	friends := index.preferred()
	if len(friends) == 0 {
		return most, nil
	}
	known, err := index.count(ctx, fieldShareRepo, allOf(of, oneOf(fieldSharer, friends)))
	delete(known, repo)
	for other := range known {
		if !slices.Contains(most, other) {
			most = append(most, other)
		}
	}
	return most, err
}

// hasNoLookalike cheaply reports whether no other repository name looks like repo, which is the usual case. It
// compares two document counts: those with exactly this name, and those whose name is equal once similar-looking
// characters are normalized.
func (index *Index) hasNoLookalike(repo string) (alone bool, err error) {
	err = index.view(func(r *reader) error {
		like, err := r.docFrequency(fieldShareKeys, lookalikeTerm(repo))
		if err != nil {
			return err
		}
		its, err := r.docFrequency(fieldShareRepo, repo)
		alone = like == its
		return err
	})
	return alone, err
}
