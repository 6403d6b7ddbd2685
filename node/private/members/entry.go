package members

import (
	"maps"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/store"
)

// A listEntry is a decoded log entry about the members of a private network. At most one of its pointers is set.
type listEntry struct {
	store.EntryAt
	isValid bool // the log entry was not revoked or otherwise invalidated

	member     *ledger.Member
	withdrawal *ledger.Withdrawal
	membership *ledger.Membership
}

type entryCache = authorlog.EntryCache[listEntry]

func newEntryCache(l *ledger.Ledger) *entryCache { return authorlog.NewEntryCache(l, listEntryOf) }

func listEntryOf(e *ledger.Entry, isValid bool) listEntry {
	out := listEntry{EntryAt: store.EntryAt{Author: e.Author, Index: e.Index}, isValid: isValid}
	if m, ok := ledger.MemberIn(e); ok {
		out.member = &m
	} else if w, ok := ledger.WithdrawalIn(e); ok {
		out.withdrawal = &w
	} else if m, ok := ledger.MembershipIn(e); ok {
		out.membership = &m
	}
	return out
}

// listEntries returns all stored log entries about the members of the private network, sorted by author and then by
// position in the log.
func listEntries(index subjectIndex, cached *entryCache) (all []listEntry, err error) {
	indexes := map[ledger.AuthorID][]uint64{}
	err = index.EachAbout(string(ledger.MembersSubject), "", func(at store.EntryAt) bool {
		indexes[at.Author] = append(indexes[at.Author], at.Index)
		return true
	})
	if err != nil {
		return nil, err
	}
	for _, author := range slices.Sorted(maps.Keys(indexes)) {
		entries, err := cached.Values(author, indexes[author])
		if err != nil {
			return nil, err
		}
		all = append(all, entries...)
	}
	return all, nil
}
