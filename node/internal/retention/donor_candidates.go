package retention

import (
	"bytes"
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Authors cost little to make up, and so do those who say that they hold something. So nothing is
// chosen for the number of either. An image that nobody trusted shares needs two authors, and
// holders in two networks, and counts against these; none of them brings in more than its part of
// the room.
const (
	// enoughHolders holders need no help.
	enoughHolders = 8
	// trustedQuotaDivisor and untrustedQuotaDivisor are which part of the room is the most that one author brings
	// in whom this user trusts, and one whom she does not, or one network.
	trustedQuotaDivisor, untrustedQuotaDivisor = 2, 8
	// minSponsors are the authors and the networks that have to speak for an image.
	minSponsors = 2
)

// candidate is an image that could be held.
type candidate struct {
	infohash  metainfo.Infohash
	size      int64
	trusted   []ledger.AuthorID // who share it
	untrusted []ledger.AuthorID
	holders   int
	subnets   []string // their networks
	orderKey  []byte   // in an order that is another one on each node
}

// chooseCandidates picks what is to be held beside what is, and on whose account: the rarest first, and of
// those as rare what the most share whom this user trusts.
func chooseCandidates(all []candidate, held []donation, room int64) (chosen []candidate, as []donation) {
	used, spent := int64(0), map[string]int64{}
	charge := func(r donation) {
		used += r.Size
		for _, a := range r.Sponsors {
			spent[string(a)] += r.Size
		}
		for _, n := range r.Subnets {
			spent[n] += r.Size
		}
	}
	for _, r := range held {
		charge(r)
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.holders, b.holders), cmp.Compare(len(b.trusted), len(a.trusted)), bytes.Compare(a.orderKey, b.orderKey))
	})
	for _, c := range all {
		if c.holders == 0 || c.holders >= enoughHolders || c.size > room-used {
			continue
		}
		may := func(part int64) func(string) bool {
			return func(who string) bool { return spent[who]+c.size <= room/part }
		}
		r := donation{Size: c.size, Sponsors: firstEligible(c.trusted, 1, may(trustedQuotaDivisor))}
		if len(r.Sponsors) == 0 {
			r.Sponsors, r.Subnets = firstEligible(c.untrusted, minSponsors, may(untrustedQuotaDivisor)), firstEligible(c.subnets, minSponsors, may(untrustedQuotaDivisor))
			if len(r.Sponsors) < minSponsors || len(r.Subnets) < minSponsors {
				continue
			}
		}
		charge(r)
		chosen, as = append(chosen, c), append(as, r)
	}
	return chosen, as
}

// firstEligible are the first n that may.
func firstEligible[T ~string](all []T, n int, may func(string) bool) (out []T) {
	for _, one := range all {
		if len(out) < n && may(string(one)) {
			out = append(out, one)
		}
	}
	return out
}

// subnetOf is the network of an address, of which one person may have all addresses: /24, or
// /48 of IPv6. "" where the address does not tell, as behind a relay.
func subnetOf(addr string) string {
	parts := strings.Split(addr, "/")
	if len(parts) < 3 || slices.Contains(parts, "p2p-circuit") {
		return ""
	}
	ip, err := netip.ParseAddr(parts[2])
	if err != nil {
		return ""
	}
	bits := 24
	if ip = ip.Unmap(); ip.Is6() {
		bits = 48
	}
	of, err := ip.WithZone("").Prefix(bits)
	if err != nil {
		return ""
	}
	return of.String()
}
