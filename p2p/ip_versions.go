package p2p

import ma "github.com/multiformats/go-multiaddr"

// ipVersions is a set of IP versions.
type ipVersions uint32

const (
	ipV4 ipVersions = 1 << iota
	ipV6
)

// versionsOf returns the IP versions over which addrs are dialled. A DNS name counts as both, unless it names one.
func versionsOf(addrs ...ma.Multiaddr) (v ipVersions) {
	for _, a := range addrs {
		if len(a) == 0 {
			continue
		}
		switch a[0].Code() {
		case ma.P_IP4, ma.P_DNS4:
			v |= ipV4
		case ma.P_IP6, ma.P_DNS6:
			v |= ipV6
		case ma.P_DNS, ma.P_DNSADDR:
			v |= ipV4 | ipV6
		}
	}
	return v
}

// publicVersions returns the IP versions in which addrs has a public address that needs no relay.
func publicVersions(addrs []ma.Multiaddr) ipVersions {
	return versionsOf(filterAddrs(addrs, isPublicDirect)...)
}

func (v ipVersions) overlaps(other ipVersions) bool { return v&other != 0 }

// matches reports whether a is dialled over one of the versions in v.
func (v ipVersions) matches(a ma.Multiaddr) bool { return v.overlaps(versionsOf(a)) }
