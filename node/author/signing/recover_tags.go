package signing

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sort"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/store"
)

// movedTags returns the tags that change their image if the entries from voidFrom on, and all other histories, no
// longer count.
func (signer *Signer) movedTags(ctx context.Context, voidFrom uint64) (moved []api.MovedTag, _ error) {
	l, me := signer.deps.Ledger, signer.deps.Me.ID
	var logged []*ledger.Entry
	logErr := l.EntriesOf(ctx, me, 0, func(e *ledger.Entry) error {
		if r, ok := e.Statement.(*ledger.Recover); ok {
			logged = entriesBefore(logged, r.VoidFrom)
		} else if e.Release != nil {
			logged = append(logged, e)
		}
		return nil
	})
	foreign, foreignErr := l.Restrictions(me)
	held, err := signer.deps.Store.AllHeld()
	if err := errors.Join(logErr, foreignErr, err); err != nil {
		return nil, err
	}
	foreign = slices.DeleteFunc(foreign, func(e *ledger.Entry) bool { return e.Release == nil || notices.IsLogged(l, e) })
	slices.SortFunc(foreign, func(a, b *ledger.Entry) int { return cmp.Compare(a.Index, b.Index) })

	after := lastByTag(entriesBefore(logged, voidFrom))
	for i, before := range []map[string]*ledger.Entry{lastByTag(logged), lastByTag(foreign)} {
		for _, name := range slices.Sorted(maps.Keys(before)) {
			from, to := before[name].Release.Image.Digest, after[name]
			if to == nil || to.Release.Image.Digest == from {
				continue
			}
			revoked, err := l.Stands(to)
			if err != nil {
				return nil, err
			}
			moved = append(moved, api.MovedTag{
				Ref:          authorlog.SelfAuthor + "/" + name,
				From:         from.String(),
				To:           to.Release.Image.Digest.String(),
				OtherHistory: i > 0,
				Local:        slices.ContainsFunc(held, func(h store.Held) bool { return h.Root.Digest == from }),
				WasRevoked:   revoked != "",
			})
		}
	}
	return moved, nil
}

func entriesBefore(sorted []*ledger.Entry, index uint64) []*ledger.Entry {
	return sorted[:sort.Search(len(sorted), func(i int) bool { return sorted[i].Index >= index })]
}

// lastByTag returns the last of releases for each REPO:TAG.
func lastByTag(releases []*ledger.Entry) map[string]*ledger.Entry {
	last := map[string]*ledger.Entry{}
	for _, e := range releases {
		last[e.Release.Repo+":"+e.Release.Tag] = e
	}
	return last
}
