package donation

import (
	"bytes"
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// These limits protect donated disk space from abuse. Author and peer identities are cheap to forge, so having many
// gives an image no priority. An image that no trusted author shares must be shared by two authors and seeded from two
// subnets. Its size counts against a quota for each of those authors and subnets.
const (
	// enoughHolders is how many nodes must have an image for it to need no further copy in donated disk space.
	enoughHolders = 8
	// One trusted author's images may use 1/trustedQuotaDivisor of the donated disk space. Those of any other author,
	// or of one subnet, may use 1/untrustedQuotaDivisor.
	trustedQuotaDivisor, untrustedQuotaDivisor = 2, 8
	// minSponsors is how many authors must share an image, and from how many subnets it must be seeded, before it gets
	// donated disk space. It does not apply if a trusted author shares the image.
	minSponsors = 2
)

// candidate is an image from another registry that authors share with peers, and that could be stored in the disk
// space that the user donates.
type candidate struct {
	infohash  metainfo.Infohash
	size      int64
	trusted   []ledger.AuthorID // trusted authors who share the image
	untrusted []ledger.AuthorID
	holders   int
	subnets   []string // the subnets of the nodes that have the image
	orderKey  []byte   // sort key among equally ranked images; differs between nodes
}

// chooseCandidates selects images from all to store in donated disk space of capacity bytes, which already contains
// held. as[i] is the record to save for chosen[i]. It prefers images that the fewest nodes have, and then those that
// the most trusted authors share.
func chooseCandidates(all []candidate, held []record, capacity int64) (chosen []candidate, as []record) {
	used, spent := int64(0), map[string]int64{}
	charge := func(r record) {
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
		return cmp.Or(
			cmp.Compare(a.holders, b.holders),
			cmp.Compare(len(b.trusted), len(a.trusted)),
			bytes.Compare(a.orderKey, b.orderKey),
		)
	})
	for _, c := range all {
		if c.holders == 0 || c.holders >= enoughHolders || c.size > capacity-used {
			continue
		}
		may := func(part int64) func(string) bool {
			return func(who string) bool { return spent[who]+c.size <= capacity/part }
		}
		r := record{Size: c.size, Sponsors: firstEligible(c.trusted, 1, may(trustedQuotaDivisor))}
		if len(r.Sponsors) == 0 {
			r.Sponsors = firstEligible(c.untrusted, minSponsors, may(untrustedQuotaDivisor))
			r.Subnets = firstEligible(c.subnets, minSponsors, may(untrustedQuotaDivisor))
			if len(r.Sponsors) < minSponsors || len(r.Subnets) < minSponsors {
				continue
			}
		}
		charge(r)
		chosen, as = append(chosen, c), append(as, r)
	}
	return chosen, as
}

// firstEligible returns the first n elements for which may is true.
func firstEligible[T ~string](all []T, n int, may func(string) bool) (out []T) {
	for _, one := range all {
		if len(out) < n && may(string(one)) {
			out = append(out, one)
		}
	}
	return out
}

// subnetOf returns the /24, or the IPv6 /48, of a multiaddr: one person may control all its addresses. It returns ""
// if the IP address is unknown, as behind a relay.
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
