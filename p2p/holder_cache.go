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

// Limits of the cache of providers that DHT lookups found.
const (
	maxHolderKeys    = 4096
	maxHoldersPerKey = 8
)

// holderCache caches the providers that DHT lookups found, by key. The oldest key is evicted first.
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

// Holders returns one address each for up to max providers of key, connected peers first. It uses only locally known
// records, and omits peers that have no address that others could dial.
func (h *Host) Holders(key []byte, max int) []string {
	all := h.holders.get(key)
	if c, err := providerKey(key); err == nil {
		told, _ := h.dht.ProviderStore().GetProviders(context.Background(), c.Hash()) // empty once the store is closed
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

// bestAddr returns the most widely reachable of a peer's addrs: a public address, else one with the IP via, else a
// relay address, else nil. via is the remote IP of the current connection to the peer. relayed means that this
// connection uses a relay, in which case via is ignored.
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
