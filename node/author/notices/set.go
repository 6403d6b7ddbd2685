package notices

import (
	"cmp"
	"crypto/sha256"
	"maps"
	"math"
	"slices"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A set holds the notices of one author. It does not change once it is in a Store.
type set map[Slot]*notice

// A list names the notices of a set.
type list map[Slot]Version

// withAliases returns s with each revocation also in its hashSlot.
func (s set) withAliases() set {
	all := maps.Clone(s)
	for _, n := range s {
		if n.slot > 0 {
			all[n.hash] = n
		}
	}
	return all
}

// list names revocations by their index. Once s shows two histories, it also names them by their hash.
func (s set) list() list {
	if slices.ContainsFunc(slices.Collect(maps.Keys(s)), func(slot Slot) bool { return slot <= forkSlot }) {
		s = s.withAliases()
	}
	l := make(list, len(s))
	for slot, n := range s {
		l[slot] = n.version
	}
	return l
}

// sum returns a short hash of the list.
func (s set) sum() []byte {
	sum := sha256.Sum256(peers.Encode(s.list())) // JSON sorts the keys
	return sum[:12]
}

func (s set) lacks(slot Slot, v Version) bool { return s[slot] == nil || v.After(s[slot].version) }

// put adds n, unless s has it in the same or a newer version. Of the revocations with one index, that with the newest
// keys has the index slot, and the others have their hashSlot.
func (s set) put(n *notice) {
	if old := s[n.slot]; n.slot > 0 && old != nil && old.hash != n.hash {
		if n.version.After(old.version) {
			s[old.hash] = old.inHashSlot()
		} else {
			n = n.inHashSlot()
		}
	}
	if !s.lacks(n.slot, n.version) {
		return
	}
	if n.slot > 0 {
		if !s.lacks(n.hash, n.version) {
			return
		}
		delete(s, n.hash)
	}
	s[n.slot] = n
}

func (s set) size() (bytes int) {
	for _, n := range s {
		bytes += len(n.data)
	}
	return bytes
}

// periods returns the longest history of keys that s proves.
func (s set) periods() (longest []keyPeriod) {
	for _, n := range s {
		if len(n.periods) > len(longest) || (len(n.periods) == len(longest) && n.slot == headSlot) {
			longest = n.periods
		}
	}
	return longest
}

// isUrgent reports whether s has more than a head without key changes.
func (s set) isUrgent() bool {
	return len(s) > 1 || (s[headSlot] == nil && len(s) > 0) || len(s.periods()) > 1
}

// trim drops restrictions until they take at most limit bytes, and fit into a list. It first keeps those that are
// needed, beginning with the ones that old has, which a later flood thus cannot displace. Then it keeps the newest of
// the others. Moved tags come last.
func (s set) trim(limit int, old set, needed func() map[Slot]bool) {
	left := maxRestrictions
	if s.size() <= limit && len(s) <= left {
		return
	}
	isNeeded, stored := needed(), old.withAliases()
	rank := func(n *notice) []int64 {
		keys, index := int64(n.version.Keys), int64(n.entry.Index)
		switch {
		case n.entry.Release != nil:
			return []int64{2, -keys, index}
		case !isNeeded[n.slot]:
			return []int64{1, -keys, -index}
		case stored[n.hash] == nil:
			return []int64{0, -keys, 1, index}
		}
		return []int64{0, -keys, 0, index}
	}
	all := slices.DeleteFunc(slices.Collect(maps.Values(s)), func(n *notice) bool { return n.entry == nil })
	slices.SortFunc(all, func(a, b *notice) int {
		return cmp.Or(slices.Compare(rank(a), rank(b)), cmp.Compare(a.hash, b.hash))
	})
	for _, n := range all {
		limit, left = limit-len(n.data), left-1
		if limit < 0 || left < 0 {
			delete(s, n.slot)
		}
	}
}

// costPerWork ranks strangers' sets for eviction, highest first. A flood must then pay for its space with proofs of
// work, and ordinary heads go before revocations.
func (s set) costPerWork() (cost float64) {
	for _, n := range s {
		cost += math.Ldexp(float64(len(n.data)), -n.work)
	}
	if !s.isUrgent() {
		cost *= 64
	}
	return cost
}
