package mirror

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/internal/cache/site"
	"github.com/dockchains/dockchain/node/internal/network/peers"
)

const (
	// copyWindow is how long after its last use an image gets copies.
	copyWindow = 7 * 24 * time.Hour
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
		if age := s[all[0]].Held[key]; age < copyWindow.Milliseconds() {
			ages[key] = age
		}
	}
	byAge := func(a, b string) int { return cmp.Or(cmp.Compare(ages[a], ages[b]), cmp.Compare(a, b)) }
	orders := map[peer.ID][]copyOrder{}
	for _, key := range slices.SortedFunc(maps.Keys(ages), byAge) {
		order := copyOrder{Key: key, Holders: holders[key][:min(len(holders[key]), maxOrderHolders)]}
		for _, p := range s.place(n, key, ages[key], holders[key]) {
			// A holder that has missed a use gets an order too, from which it learns the time and the tags.
			age, isHeld := s[p].Held[key]
			isCurrent := isHeld && !s[p].Borrowed[key] && age <= ages[key]+copyAgeSlack.Milliseconds()
			if s[p].Takes && !isCurrent && len(orders[p]) < maxCopyOrders {
				orders[p] = append(orders[p], order)
			}
		}
	}
	return orders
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
		if zone := s[p].Zone; i == 0 || zone != "" && !zones[zone] {
			zones[zone], chosen = true, append(chosen, p)
		} else {
			others = append(others, p)
		}
	}
	chosen = append(chosen, others...)
	return chosen[:min(len(chosen), n)]
}
