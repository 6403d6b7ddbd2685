package p2p

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// What is remembered of who provides what.
const (
	maxHolderKeys    = 4096
	maxHoldersPerKey = 8 // of each key
)

// holderCache are the peers that lookups found, with the addresses that these gave, by key. The
// key looked up longest ago makes room.
type holderCache struct {
	mu    sync.Mutex
	byKey map[string][]peer.AddrInfo
	order []string
}

func newHolderCache() *holderCache { return &holderCache{byKey: map[string][]peer.AddrInfo{}} }

func (s *holderCache) add(key []byte, info peer.AddrInfo) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known, ok := s.byKey[string(key)]
	if !ok {
		if len(s.order) == maxHolderKeys {
			delete(s.byKey, s.order[0])
			s.order = s.order[1:]
		}
		s.order = append(s.order, string(key))
	}
	known = slices.DeleteFunc(slices.Clone(known), func(k peer.AddrInfo) bool { return k.ID == info.ID })
	s.byKey[string(key)] = append(known[max(0, len(known)-maxHoldersPerKey+1):], info)
}

func (s *holderCache) get(key []byte) []peer.AddrInfo {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byKey[string(key)]
}

// Holders gives an address each of up to max peers that provide a key, as this node was
// told or found out before: nobody is asked. Those connected come first. Peers at whose
// addresses others could not reach them are left out.
func (h *Host) Holders(key []byte, max int) []string {
	all := h.holders.get(key)
	if c, err := providerKey(key); err == nil {
		told, _ := h.dht.ProviderStore().GetProviders(context.Background(), c.Hash()) // none once it is closed
		all = slices.Concat(told, all)
	}
	var near, far []string
	seen := map[peer.ID]bool{h.ID(): true}
	for _, info := range all {
		if seen[info.ID] || h.bans.has(info.ID) {
			continue
		}
		via, relayed := h.Via(info.ID)
		addrs := append(slices.Clone(info.Addrs), h.base.Peerstore().Addrs(info.ID)...)
		if !OnlyLoopback(h.cfg.Listen) {
			addrs = filterAddrs(addrs, func(a ma.Multiaddr) bool { return !manet.IsIPLoopback(a) })
		}
		a := bestAddr(h.policy.filterRemote(addrs), via, relayed)
		if a == nil {
			continue
		}
		seen[info.ID] = true
		if to := fullAddrs(info.ID, []ma.Multiaddr{a}); via.IsValid() {
			near = append(near, to...)
		} else {
			far = append(far, to...)
		}
	}
	near = append(near, far...)
	return near[:min(len(near), max)]
}

// bestAddr is the address of a peer that leads to it from most places: a public one, or that by
// which this node is connected to it, or one at a relay; nil if there is none.
func bestAddr(addrs []ma.Multiaddr, via netip.Addr, relayed bool) ma.Multiaddr {
	slices.SortStableFunc(addrs, func(a, b ma.Multiaddr) int { return transportRank(a) - transportRank(b) })
	connected := func(a ma.Multiaddr) bool {
		ip, err := manet.ToIP(a)
		of, _ := netip.AddrFromSlice(ip)
		return err == nil && !relayed && !isRelayed(a) && of.Unmap() == via
	}
	for _, ok := range []func(ma.Multiaddr) bool{isPublicDirect, connected, isRelayed} {
		if i := slices.IndexFunc(addrs, ok); i >= 0 {
			return addrs[i]
		}
	}
	return nil
}
