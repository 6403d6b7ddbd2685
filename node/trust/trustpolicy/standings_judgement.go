package trustpolicy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
)

// TrustJudgement signs a statement that this author trusts another's judgement of images. It replaces any earlier one
// about that author.
func (rt *Rater) TrustJudgement(ctx context.Context, req api.JudgementRequest) (api.Said, error) {
	author, err := rt.deps.Catalog.ResolveAuthor(req.Author)
	if errors.Is(err, api.ErrNoAlias) {
		if p := rt.deps.People().Person(req.Author); p != nil && len(p.Authors()) > 0 {
			author, err = p.Authors()[0], nil
		}
	}
	if err != nil {
		return api.Said{}, err
	}
	if author == rt.deps.Me.ID {
		return api.Said{}, fmt.Errorf("%w: you cannot vouch for your own judgement", api.ErrBadRequest)
	}
	j := ledger.Judgement{Of: author, Until: req.Until.UTC().Truncate(time.Second)}
	st, err := j.Attest()
	if err != nil {
		return api.Said{}, signing.WrapBadEntry(err)
	}
	return rt.deps.Signer.AppendStatement(ctx, st, req.Way, func() (uint64, bool, error) { return rt.isLatestJudgement(st) })
}

// isLatestJudgement reports whether st, a statement of trust in another author's image ratings, repeats the user's
// latest statement about that author. If so, entry is that statement's index in the user's log.
func (rt *Rater) isLatestJudgement(st *ledger.Attest) (entry uint64, is bool, err error) {
	err = rt.eachOwnStatement(func(at uint64, a *ledger.Attest) bool {
		if a.PredicateType != st.PredicateType || a.Subject != st.Subject {
			return true
		}
		entry, is = at, bytes.Equal(a.Predicate, st.Predicate)
		return false
	})
	return entry, is, err
}

// eachOwnStatement calls f for this author's valid attestations that rate images or people, newest first, until f
// returns false.
func (rt *Rater) eachOwnStatement(f func(at uint64, a *ledger.Attest) bool) error {
	ratings, err := rt.ratingsBy(rt.deps.Me.ID)
	for _, r := range slices.Backward(ratings) {
		if a, ok := r.statement.(*ledger.Attest); ok && !f(r.index, a) {
			break
		}
	}
	return err
}

// Standings lists the people whose image ratings count for the user. If the argument of names an author or a
// HOST/REPO, the result also has the reputation scores of that author's images or of that repository.
func (rt *Rater) Standings(_ context.Context, of string) (api.Standings, error) {
	if err := rt.RescoreIfStale(); err != nil {
		return api.Standings{}, err
	}
	t := rt.scores.Load()
	s := api.Standings{People: t.people}
	if of == "" {
		return s, nil
	}
	author, err := rt.deps.Catalog.ResolveAuthor(of)
	if err != nil {
		ref, ok, merr := rt.deps.Catalog.Shares.ParseUpstreamRef(of)
		stands := t.repos[index.Repo{Name: ref.Name()}]
		if merr != nil || !ok || (stands == nil && !strings.Contains(of, "/")) { // a single word is more likely a mistyped author
			return s, err
		}
		if stands != nil {
			s.Repositories = []api.RepositoryStanding{{Ref: ref.Name(), Standing: *stands}}
		}
		return s, nil
	}
	s.Author = t.authors[author]
	for repo, stands := range t.repos {
		if repo.Author == author {
			s.Repositories = append(s.Repositories, api.RepositoryStanding{
				Ref:      rt.deps.Catalog.NameOf(author) + "/" + repo.Name,
				Standing: *stands,
			})
		}
	}
	slices.SortFunc(s.Repositories, func(a, b api.RepositoryStanding) int {
		return cmp.Or(cmp.Compare(b.Score, a.Score), cmp.Compare(a.Ref, b.Ref))
	})
	return s, nil
}

// countedPeople lists the people whose image ratings count for the user, those whose ratings weigh the most first.
func (w *scoring) countedPeople() []api.Counted {
	all := []api.Counted{}
	for who, weight := range w.circle.weightsFor("") {
		c := api.Counted{Who: who, Weight: weight, Unread: true}
		if id, err := ledger.ParseAuthorID(who); err == nil {
			c.Who, c.VouchedBy = w.standings.deps.Catalog.NameOf(id), w.circle.vouchersOf(who, "")
		}
		for _, a := range w.circle.authors[who] {
			c.Authors = append(c.Authors, string(a))
			if _, err := w.standings.deps.Ledger.Head(a); err == nil {
				c.Unread = false
			}
		}
		all = append(all, c)
	}
	for _, p := range w.trusted.People {
		if len(p.Authors()) == 0 { // without a log, a person cannot publish run reports
			all = append(all, api.Counted{Who: p.Name, Authors: []string{}})
		}
	}
	slices.SortFunc(all, func(a, b api.Counted) int { return cmp.Or(cmp.Compare(b.Weight, a.Weight), cmp.Compare(a.Who, b.Who)) })
	return all
}
