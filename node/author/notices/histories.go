package notices

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// This file decides which notices a change of keys has superseded. Package ledger decides what the others take away.

// A localLog describes this node's copy of a log. It is zero if there is none.
type localLog struct {
	Version  // Keys counts only valid key changes
	keys     ledger.KeyState
	periods  []keyPeriod // also of the invalid part; nil unless the log is frozen permanently
	isFrozen bool
}

func (s *Store) localLog(author ledger.AuthorID) (l localLog) {
	head, err := s.deps.Ledger.Head(author)
	if err != nil {
		return l
	}
	l.Rank = head.Size
	l.Keys, _ = s.deps.Ledger.KeyChanges(author) // a log that cannot be read fails the verdict by itself
	l.keys, _ = s.deps.Ledger.Keys(author)
	fault, err := s.deps.Ledger.Fault(author)
	if l.isFrozen = err == nil; l.isFrozen && fault.Final() {
		if p, err := s.deps.Ledger.Prove(context.Background(), author, 0); err == nil {
			n, _, _, _ := describe(p)
			l.periods = n.periods
		}
	}
	return l
}

// lacks reports whether the notice for slot with version v is expected to say something that the log does not.
func (l localLog) lacks(slot Slot, v Version) bool {
	switch {
	case slot <= forkSlot, slot > 0 && l.isFrozen:
		return v.Keys >= l.Keys
	case l.isFrozen:
		return v.Keys > l.Keys
	case slot > 0:
		v.Rank = uint64(slot) + 1
	}
	return v.After(l.Version)
}

// supersedes reports whether the log has replaced or revoked the keys behind the restriction n.
func (l localLog) supersedes(n *notice) bool {
	switch changes := n.version.Keys; {
	case changes < l.Keys, changes+1 < len(l.periods) && l.periods[changes].id == n.keysID():
		return true
	case changes > l.Keys || l.Rank == 0 || slices.Equal(n.periods[changes].keys.Keys, l.keys.Keys):
		return false
	}
	return n.entry.VerifySignatures(l.keys) != nil // one of several keys is revoked
}

// isVoid reports whether a recovery has voided the entry at index.
func isVoid(periods []keyPeriod, index uint64) bool {
	return slices.ContainsFunc(periods, func(p keyPeriod) bool { return p.voidFrom <= index && index < p.from })
}

// restrictions returns those that are not superseded, oldest first. The log may have them too.
func (s set) restrictions(log localLog) (all []*notice) {
	ends := map[periodID]uint64{} // from which index on a later key change has taken over
	for _, n := range s {
		for i := 1; i < len(n.periods); i++ {
			id := n.periods[i-1].id
			ends[id] = max(ends[id], n.periods[i].voidFrom)
		}
	}
	for _, n := range s {
		if n.entry == nil || isVoid(n.periods, n.entry.Index) || log.supersedes(n) {
			continue
		}
		// Replaced keys can also sign an earlier entry. The log, which every fetch needs, may show that.
		if end, hasEnded := ends[n.keysID()]; !hasEnded || (n.entry.Index < end && log.Rank > 0) {
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b *notice) int {
		return cmp.Or(cmp.Compare(a.entry.Index, b.entry.Index), cmp.Compare(a.hash, b.hash))
	})
	return all
}

// missing returns the restrictions in set that count, and that the log does not have.
func (s *Store) missing(set set, log localLog) []*notice {
	return slices.DeleteFunc(set.restrictions(log), func(n *notice) bool { return IsLogged(s.deps.Ledger, n.entry) })
}

// IsLogged reports whether l's copy of the log has e.
func IsLogged(l *ledger.Ledger, e *ledger.Entry) bool {
	leaves, err := l.Leaves(e.Author, e.Index, e.Index+1)
	return err == nil && bytes.Equal(leaves[0], e.Leaf)
}

// Pending reports whether author's log lacks a restriction or a key change. If the log is not frozen, but has another
// entry in the place of a restriction, conflict proves the latter.
func (s *Store) Pending(author ledger.AuthorID) (isPending bool, conflict *ledger.Proved) {
	set, log := s.get(author), s.localLog(author)
	missing := s.missing(set, log)
	if len(missing) > 0 && missing[0].entry.Index < log.Rank && !log.isFrozen {
		conflict, _ = ledger.DecodeProved(missing[0].data) // it has been decoded before
	}
	return len(missing) > 0 || len(set.periods())-1 > log.Keys, conflict
}

// collectProven returns author's restrictions that count, with the entries that set their keys.
func (s *Store) collectProven(author ledger.AuthorID) (all []*ledger.Entry) {
	set := s.get(author)
	log, seen := s.localLog(author), map[periodID]bool{}
	addEvents := func(periods []keyPeriod) {
		for _, p := range periods {
			if !seen[p.id] {
				seen[p.id], all = true, append(all, p.event)
			}
		}
	}
	if newest := set.periods(); len(newest)-1 > log.Keys {
		addEvents(newest)
	}
	for _, n := range set.restrictions(log) {
		addEvents(n.periods)
		all = append(all, n.entry)
	}
	return all
}

// abandonedReason is for [ledger.Ledger.ApplyNotices]. It refuses an entry whose signers had been replaced at its index,
// by a key change that the log lacks.
func (s *Store) abandonedReason(e *ledger.Entry, signers []string) string {
	periods := s.get(e.Author).periods()
	if len(periods) < 2 || len(periods)-1 <= s.localLog(e.Author).Keys {
		return ""
	}
	isSigner := func(k ledger.PublicKey) bool { return slices.Contains(signers, k.Fingerprint()) }
	hasSigned := func(p keyPeriod) bool { return slices.ContainsFunc(p.keys.Keys, isSigner) }
	var current keyPeriod
	for _, p := range periods {
		if p.from <= e.Index {
			current = p
		}
	}
	if hasSigned(current) || !slices.ContainsFunc(periods, hasSigned) { // e may have even newer keys
		return ""
	}
	return "it was signed with compromised keys"
}
