package members

import (
	"fmt"
	"maps"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

type withdrawal struct {
	ledger.Withdrawal
	entry uint64 // index of the revocation in the network founder's log
}

// addWithdrawal records the founder's revocation of a former member's releases in log entry e, unless e was
// invalidated. The revocation still applies while the founder's log is frozen because of a fork.
func (s *snapshot) addWithdrawal(e listEntry, isFrozen bool) {
	w := *e.withdrawal
	valid := s.withdrawals[w.Author]
	if e.isValid || isFrozen {
		valid = append(valid, withdrawal{w, e.Index})
	}
	s.withdrawals[w.Author] = valid
}

// WithdrawnReason returns why the private network's founder revoked a former member's release, as the end of a
// sentence. It returns "" if the founder has not revoked it.
func (l *List) WithdrawnReason(release *ledger.Entry) string {
	for _, w := range l.snapshot.Load().withdrawals[release.Author] {
		if !w.Covers(release) {
			continue
		}
		why := fmt.Sprintf("%s in entry %d", ledger.ReasonWithdrawn, w.entry)
		if w.Reason != "" {
			why += fmt.Sprintf(", saying %q", w.Reason)
		}
		return why
	}
	return ""
}

// FindWithdrawal returns the index of the founder's log entry that revokes the same releases as w, if there is one. It
// implements authorlog.Withdrawals.
func (l *List) FindWithdrawal(w ledger.Withdrawal) (entry uint64, ok bool) {
	for _, old := range l.snapshot.Load().withdrawals[w.Author] {
		if w.Reason = old.Reason; w == old.Withdrawal {
			return old.entry, true
		}
	}
	return 0, false
}

// MayWithdraw reports whether this node may revoke author's releases: it must be the founder's node, and author must
// no longer be able to publish. It implements authorlog.Withdrawals.
func (l *List) MayWithdraw(author ledger.AuthorID) bool {
	snap := l.snapshot.Load()
	publishes := func(key keyID) bool {
		m := snap.byKey[key]
		return m != nil && !m.ReadOnly && l.stateOf(m) == StateMember
	}
	keys := snap.keysOf[author]
	return l.cfg.Me == l.Invitation().Founder && len(keys) > 0 && !slices.ContainsFunc(keys, publishes)
}

// AffectedAuthors returns the authors whose releases the founder may have revoked or reinstated in entries. It
// implements authorlog.Withdrawals.
func (l *List) AffectedAuthors(entries []*ledger.Entry) []ledger.AuthorID {
	founder := l.Invitation().Founder
	var authors []ledger.AuthorID
	for _, e := range entries {
		if e.Author != founder {
			continue
		}
		if e.Index == 0 || mayVoidWithdrawals(e.Statement) {
			return slices.Sorted(maps.Keys(l.snapshot.Load().withdrawals))
		}
		if w, ok := ledger.WithdrawalIn(e); ok && !slices.Contains(authors, w.Author) {
			authors = append(authors, w.Author)
		}
	}
	return authors
}

func mayVoidWithdrawals(st ledger.Statement) bool {
	switch s := st.(type) {
	case *ledger.Recover:
		return true
	case *ledger.Revoke:
		return s.Key != "" || s.Digest == ledger.MembersSubject
	}
	return false
}
