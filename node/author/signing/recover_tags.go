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
// longer count. A replaced release ends when its image is revoked under another tag, but a current one does not. So
// movedTags also returns the revocations that keep such releases invalid once their tags return to them. It leaves alone
// the repositories in isRevived, where the user drops a tag's revocation.
func (signer *Signer) movedTags(
	ctx context.Context, voidFrom uint64, isRevived map[string]bool,
) (moved []api.MovedTag, revocations []ledger.Statement, _ error) {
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
		return nil, nil, err
	}
	foreign = slices.DeleteFunc(foreign, func(e *ledger.Entry) bool { return e.Release == nil || notices.IsLogged(l, e) })
	slices.SortFunc(foreign, func(a, b *ledger.Entry) int { return cmp.Compare(a.Index, b.Index) })

	after, isHandled := lastByTag(entriesBefore(logged, voidFrom)), map[string]bool{}
	for i, before := range []map[string]*ledger.Entry{lastByTag(logged), lastByTag(foreign)} {
		for _, name := range slices.Sorted(maps.Keys(before)) {
			from, to := before[name].Release.Image.Digest, after[name]
			if to == nil || to.Release.Image.Digest == from {
				continue
			}
			revoked, standsErr := l.Stands(to)
			isRevokedItself, err := l.IsRevokedItself(to)
			if err := errors.Join(standsErr, err); err != nil {
				return nil, nil, err
			}
			wasRevoked := revoked != "" && !isRevived[to.Release.Repo] && (isRevokedItself || !hasValidTag(l, after, to.Release))
			if wasRevoked && !isRevokedItself && !isHandled[name] {
				revocations = append(revocations, &ledger.Revoke{
					Repo:      to.Release.Repo,
					Tag:       to.Release.Tag,
					LastValid: to.Index - 1,
					Reason:    "the same image was revoked under another tag",
				})
			}
			isHandled[name] = true
			moved = append(moved, api.MovedTag{
				Ref:          authorlog.SelfAuthor + "/" + name,
				From:         from.String(),
				To:           to.Release.Image.Digest.String(),
				OtherHistory: i > 0,
				Local:        slices.ContainsFunc(held, func(h store.Held) bool { return h.Root.Digest == from }),
				WasRevoked:   wasRevoked,
			})
		}
	}
	return moved, revocations, nil
}

// hasValidTag reports whether one of the releases in current is a valid one of r's image, in r's repository.
func hasValidTag(l *ledger.Ledger, current map[string]*ledger.Entry, r *ledger.Release) bool {
	for _, e := range current {
		if e.Release.Repo != r.Repo || e.Release.Image.Digest != r.Image.Digest {
			continue
		}
		if revoked, err := l.Stands(e); err == nil && revoked == "" {
			return true
		}
	}
	return false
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
