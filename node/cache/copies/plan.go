package copies

import (
	"cmp"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// copyWindow is how long after its last use an image gets copies.
	copyWindow = transfers.UseWindow
	// copyAgeSlack is by how much the ages of one use can differ between the responses of a fan-out.
	copyAgeSlack = site.MaxFanoutTime
)

// A copySurvey has the inventory of each member that responded.
type copySurvey map[peer.ID]copyInventory

// plan returns the orders that give each recently used image n copies, the most recently used first. The same survey
// always gives the same plan, so neither a second planner nor a second round adds copies.
func (s copySurvey) plan(n int) map[peer.ID][]copyOrder {
	holders := map[string][]peer.ID{}
	for p, inventory := range s {
		for key := range inventory.Held {
			holders[key] = append(holders[key], p)
		}
	}
	ages := map[string]int64{}
	for key, all := range holders {
		slices.SortFunc(all, func(a, b peer.ID) int {
			return cmp.Or(cmp.Compare(s[a].Held[key], s[b].Held[key]), cmp.Compare(a, b))
		})
		isPinned := slices.ContainsFunc(all, func(p peer.ID) bool { return s[p].Pinned[key] })
		if age := s[all[0]].Held[key]; isPinned || age < copyWindow.Milliseconds() {
			ages[key] = age
		}
	}
	byAge := func(a, b string) int { return cmp.Or(cmp.Compare(ages[a], ages[b]), cmp.Compare(a, b)) }
	orders := map[peer.ID][]copyOrder{}
	for _, key := range slices.SortedFunc(maps.Keys(ages), byAge) {
		for _, p := range s.place(n, key, ages[key], holders[key]) {
			// A holder that has missed a use gets an order too, from which it learns the time and the tags.
			age, isHeld := s[p].Held[key]
			isCurrent := isHeld && !s[p].Borrowed[key] && age <= ages[key]+copyAgeSlack.Milliseconds()
			sources, lacksTags := s.sourcesFor(p, key, holders[key])
			if s[p].Takes && (!isCurrent || lacksTags) && len(orders[p]) < maxCopyOrders {
				orders[p] = append(orders[p], copyOrder{Key: key, Holders: sources})
			}
		}
	}
	return orders
}

// sourcesFor returns the holders that p should turn to: the first, and then preferably those with tags that it lacks.
// lacksTags is false if p has reported no tag sets, because it would get the same order for ever.
func (s copySurvey) sourcesFor(p peer.ID, key string, holders []peer.ID) (sources []peer.ID, lacksTags bool) {
	own := s[p].TagSets[key]
	seen := append(slices.Clone(own), tagSetOf(listing.CachedImage{}))
	var others []peer.ID
	for i, holder := range holders {
		sets := s[holder].TagSets[key]
		isNew := len(sets) > 0 && !slices.Contains(seen, sets[0])
		if isNew {
			seen, lacksTags = append(seen, sets[0]), len(own) > 0
		}
		if isNew || i == 0 {
			sources = append(sources, holder)
		} else {
			others = append(others, holder)
		}
	}
	sources = append(sources, others...)
	return sources[:min(len(sources), maxOrderHolders)], lacksTags
}

// place returns up to n members that should have an image. It prefers further zones, then the holders with their own
// copy, and then those that can make one from containerd's files.
func (s copySurvey) place(n int, key string, age int64, holders []peer.ID) (chosen []peer.ID) {
	owners := slices.DeleteFunc(slices.Clone(holders), func(p peer.ID) bool { return s[p].Borrowed[key] })
	var borrowers, takers []peer.ID
	for p, inventory := range s {
		_, isHeld := inventory.Held[key]
		limit, isDeclined := inventory.Declined[key]
		switch {
		case !inventory.Takes, isDeclined && age >= limit:
		case !isHeld:
			takers = append(takers, p)
		case inventory.Borrowed[key]:
			borrowers = append(borrowers, p)
		}
	}
	zones, others := map[string]bool{}, []peer.ID{}
	for i, p := range slices.Concat(owners, peers.Rank(key, borrowers), peers.Rank(key, takers)) {
		if zone := s[p].Zone; i == 0 || (zone != "" && !zones[zone]) {
			zones[zone], chosen = true, append(chosen, p)
		} else {
			others = append(others, p)
		}
	}
	chosen = append(chosen, others...)
	return chosen[:min(len(chosen), n)]
}
