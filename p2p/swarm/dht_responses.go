package swarm

import (
	"math/rand/v2"
	"net/netip"

	"github.com/anacrolix/dht/v2/krpc"
)

// maxMentions limits the pairs of responding machine and returned address that one DHT lookup remembers. Honest
// responses add up to a few thousand at most.
const maxMentions = 1 << 14

// mentions records which machine named which address during one DHT lookup, so that repeating an address, in one
// response or from many ports, does not make it look confirmed.
type mentions map[mention]bool

type mention struct {
	by netip.Addr // IP of the responding DHT node; for IPv6 its /64, all of which one machine can use
	of netip.AddrPort
}

// add records the peer addresses in a DHT node's response, and returns the valid ones that the responding machine has
// not returned before. It uses a random sample of an oversized response.
func (m mentions) add(from krpc.NodeAddr, peers []krpc.NodeAddr) (fresh []netip.AddrPort) {
	by, _ := netip.AddrFromSlice(from.IP)
	if by = by.Unmap(); by.Is6() {
		by = netip.PrefixFrom(by, 64).Masked().Addr()
	}
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	for _, p := range peers[:min(len(peers), maxResponsePeers)] {
		ip, ok := netip.AddrFromSlice(p.IP)
		if !ok || p.Port <= 0 || p.Port >= 1<<16 {
			continue
		}
		key := mention{by, netip.AddrPortFrom(ip.Unmap(), uint16(p.Port))}
		if !m[key] && len(m) < maxMentions {
			m[key] = true
			fresh = append(fresh, key.of)
		}
	}
	return fresh
}
