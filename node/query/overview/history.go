package overview

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// maxTotals limits a history. With maxUsed, it keeps one below MaxReport.
const maxTotals = 2500

// A history is what the members of a site have used and transferred. Merging is commutative, so all members arrive at
// the same history.
type history struct {
	Uses    []pastUse   `json:"uses,omitempty"`
	Removed []pastUse   `json:"removed,omitempty"` // each ends its member's earlier uses of the name
	Totals  []pastTotal `json:"totals,omitempty"`
}

// A pastUse is the last use of a name on a platform.
type pastUse struct {
	usedImage
	Member   string `json:"member"` // a memberKey
	Platform string `json:"platform"`
}

// A pastTotal has one member's bytes in one hour or day.
type pastTotal struct {
	Member string   `json:"m"`
	Start  int64    `json:"t"` // in Unix seconds
	Hours  int      `json:"h"` // 1 or 24
	Bytes  [3]int64 `json:"b"` // from the disk, peers and registries
}

const memberKeyLength = 10

// memberKey returns the end of a peer ID.
func memberKey(peer string) string { return peer[max(len(peer)-memberKeyLength, 0):] }

// historyOf returns the part of a history that is in a member's report.
func historyOf(peer string, r report) (h history) {
	for _, u := range r.Removed {
		h.Removed = append(h.Removed, pastUse{usedImage: u, Member: memberKey(peer)})
	}
	for _, u := range r.Used {
		for _, platform := range u.platformsOn(r.Platform) {
			past := usedImage{Name: u.Name, Digest: u.Digest, At: u.At} // a bypass ends with the member
			h.Uses = append(h.Uses, pastUse{past, memberKey(peer), platform})
		}
	}
	for hours, periods := range map[int][]api.PeriodBytes{1: r.Hours, 24: r.Days} {
		for _, p := range periods {
			if bytes := [3]int64{p.FromDisk, p.FromPeers, p.FromUpstream}; bytes != [3]int64{} {
				h.Totals = append(h.Totals, pastTotal{memberKey(peer), p.Start.Unix(), hours, bytes})
			}
		}
	}
	return h
}

// merge returns the union of two histories, without what has expired. Beyond the limits, the oldest entries go.
func (h history) merge(other history, now time.Time) history {
	uses := slices.Concat(h.Uses, other.Uses, h.Removed, other.Removed) // only removals have no digest
	slices.SortFunc(uses, func(a, b pastUse) int {
		return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Member, b.Member),
			cmp.Compare(a.Digest, b.Digest), cmp.Compare(a.Platform, b.Platform))
	})
	var merged history
	seen, isRemoved := map[[2]string]bool{}, map[[2]string]bool{}
	for _, u := range uses {
		key, own, age := [2]string{u.Name, u.Platform}, [2]string{u.Name, u.Member}, now.Sub(u.At)
		switch {
		case isRemoved[own] || age >= usedWithin || age <= -time.Hour:
		case u.Digest == "":
			isRemoved[own], merged.Removed = true, firstN(append(merged.Removed, u), maxRemoved)
		case !seen[key] && len(merged.Uses) < maxUsed:
			seen[key], merged.Uses = true, append(merged.Uses, u)
		}
	}

	totals := slices.DeleteFunc(slices.Concat(h.Totals, other.Totals), func(t pastTotal) bool {
		age := now.Sub(time.Unix(t.Start, 0))
		return age < -time.Hour || age >= numDays*24*time.Hour || (t.Hours == 1 && age >= numHours*time.Hour)
	})
	byKey := func(a, b pastTotal) int {
		return cmp.Or(cmp.Compare(b.Hours, a.Hours), cmp.Compare(b.Start, a.Start), cmp.Compare(a.Member, b.Member))
	}
	slices.SortFunc(totals, func(a, b pastTotal) int { return cmp.Or(byKey(a, b), slices.Compare(b.Bytes[:], a.Bytes[:])) })
	merged.Totals = firstN(slices.CompactFunc(totals, func(a, b pastTotal) bool { return byKey(a, b) == 0 }), maxTotals)
	return merged
}

func decodeHistory(b []byte) (h history, err error) {
	checkUse := func(u *pastUse) bool {
		u.Platform = peers.CleanText(u.Platform, maxLabel)
		return u.check() && u.Platforms == nil && len(u.Member) <= memberKeyLength
	}
	checkRemoval := func(u *pastUse) bool {
		return u.checkName() && u.Digest == "" && u.Platform == "" && len(u.Member) <= memberKeyLength
	}
	checkTotal := func(t *pastTotal) bool {
		return len(t.Member) <= memberKeyLength && (t.Hours == 1 || t.Hours == 24) && peers.ValidAmounts(t.Bytes[:]...)
	}
	if json.Unmarshal(b, &h) != nil || !checkAll(h.Uses, maxUsed, checkUse) ||
		!checkAll(h.Removed, maxRemoved, checkRemoval) || !checkAll(h.Totals, maxTotals, checkTotal) {
		return history{}, fmt.Errorf("%w: invalid history of a site", api.ErrMalformed)
	}
	return h, nil
}

// addAbsent adds what h knows of the members that are not present, which has memberKeys.
func (s *summary) addAbsent(h history, present map[string]bool) {
	for _, u := range h.Uses {
		if !present[u.Member] {
			u.PulledOn = []string{u.Platform}
			s.used = append(s.used, u.usedImage)
		}
	}
	s.used = newestUses(s.used)
	for _, t := range h.Totals {
		periods := s.days
		if t.Hours == 1 {
			periods = s.hours
		}
		i := slices.IndexFunc(periods, func(p api.PeriodBytes) bool { return p.Start.Unix() == t.Start })
		if i >= 0 && !present[t.Member] {
			addPeriods(periods[i:], []api.PeriodBytes{{FromDisk: t.Bytes[0], FromPeers: t.Bytes[1], FromUpstream: t.Bytes[2]}})
		}
	}
}
