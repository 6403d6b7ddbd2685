package notices

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// A set holds the notices of one author. It does not change once it is in a Store.
type set map[Slot]*notice

// A list names the notices of a set.
type list map[Slot]Version

func (s set) list() list {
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

func (s set) size() (bytes int) {
	for _, n := range s {
		bytes += len(n.data)
	}
	return bytes
}

// periods returns the longest history of keys that s proves.
func (s set) periods() (longest []keyPeriod) {
	for _, n := range s {
		if len(n.periods) > len(longest) || len(n.periods) == len(longest) && n.slot == headSlot {
			longest = n.periods
		}
	}
	return longest
}

// isUrgent reports whether s has more than a head without key changes.
func (s set) isUrgent() bool {
	return len(s) > 1 || s[headSlot] == nil && len(s) > 0 || len(s.periods()) > 1
}

// A localLog describes this node's copy of a log. It is zero if there is none.
type localLog struct {
	Version
	keys     ledger.KeyState
	isFrozen bool
}

// lacks reports whether the notice for slot with version v can say something that the log does not.
func (l localLog) lacks(slot Slot, v Version) bool {
	switch {
	case slot == forkSlot:
		return v.Keys >= l.Keys
	case l.isFrozen:
		return v.Keys > l.Keys
	case slot > 0:
		v.Rank = uint64(slot) + 1
	}
	return v.After(l.Version)
}

// isVoid reports whether a recovery has voided the entry at index.
func isVoid(periods []keyPeriod, index uint64) bool {
	return slices.ContainsFunc(periods, func(p keyPeriod) bool { return p.voidFrom <= index && index < p.from })
}

// pending returns the revocations that stand and are not in the local log, oldest first.
func (s set) pending(log localLog) (all []*notice) {
	periods := s.periods()
	for slot, n := range s {
		next := n.version.Keys + 1
		switch {
		case n.revoke == nil, !log.lacks(slot, n.version), isVoid(periods, n.entry.Index):
		case next < len(periods) && n.entry.Index >= periods[next].from: // signed with keys that were replaced by then
		case next < len(periods) && log.Rank == 0:
			// Replaced keys can also sign an earlier entry. The log, which every fetch needs, may show that.
		default:
			all = append(all, n)
		}
	}
	slices.SortFunc(all, func(a, b *notice) int { return cmp.Compare(a.slot, b.slot) })
	return all
}

// revoked returns why s invalidates the entry e, or "". signers are the fingerprints of the keys that signed e. What
// the local log covers is left to the log.
func (s set) revoked(log localLog, e *ledger.Entry, signers []string) string {
	periods := s.periods()
	var keys ledger.KeyState
	for _, p := range periods {
		if p.from <= e.Index {
			keys = p.keys
		}
	}
	isSigner := func(k ledger.PublicKey) bool { return slices.Contains(signers, k.Fingerprint()) }
	hasSigned := func(p keyPeriod) bool { return slices.ContainsFunc(p.keys.Keys, isSigner) }
	switch {
	case !slices.ContainsFunc(periods, hasSigned):
		return "" // e has newer keys than s
	case len(periods)-1 > log.Keys && (isVoid(periods, e.Index) || !slices.ContainsFunc(keys.Keys, isSigner)):
		return "it was signed with compromised keys"
	}
	for _, n := range s.pending(log) {
		r, what := n.revoke, ""
		switch {
		case e.Index <= r.LastValid:
		case r.Digest != "" && r.Digest == subjectOf(e):
			if what = "it"; e.Release != nil {
				what = "the image"
			}
		case e.Release != nil && r.Repo == e.Release.Repo && r.Tag == e.Release.Tag && e.Index < n.entry.Index:
			what = r.Repo + ":" + r.Tag
		case slices.Contains(signers, r.Key):
			signers = slices.DeleteFunc(slices.Clone(signers), func(key string) bool { return key == r.Key })
			if len(signers) < keys.Threshold {
				what = "the key that signed it"
			}
		}
		// The log may know that one of several keys is revoked.
		if what == "" || log.Rank > 0 && n.version.Keys == log.Keys && n.entry.VerifySignatures(log.keys) != nil {
			continue
		}
		if r.Reason != "" {
			what += fmt.Sprintf(", saying %q", r.Reason)
		}
		return fmt.Sprintf("entry %d revokes %s", n.entry.Index, what)
	}
	return ""
}

// subjectOf returns the digest whose revocation invalidates e, or "".
func subjectOf(e *ledger.Entry) digest.Digest {
	switch s := e.Statement.(type) {
	case *ledger.Release:
		return s.Image.Digest
	case *ledger.Endorse:
		return s.Digest
	case *ledger.Attest:
		return s.Subject
	}
	return ""
}

// trim drops revocations until they take at most limit bytes. It keeps the oldest of those that are needed, which a
// later flood thus cannot displace, and then the newest of the others.
func (s set) trim(limit int, needed func() map[Slot]bool) {
	if s.size() <= limit {
		return
	}
	isNeeded := needed()
	rank := func(n *notice) []int64 {
		if isNeeded[n.slot] {
			return []int64{0, int64(-n.version.Keys), int64(n.slot)}
		}
		return []int64{1, int64(-n.version.Keys), int64(-n.slot)}
	}
	byRank := func(a, b *notice) int { return slices.Compare(rank(a), rank(b)) }
	for _, n := range slices.SortedFunc(maps.Values(s), byRank) {
		if n.revoke == nil {
			continue
		}
		if limit -= len(n.data); limit < 0 {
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
