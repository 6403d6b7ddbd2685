package p2p

import (
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// maxBans caps the ban list. When it is full, the ban that expires first is evicted.
const maxBans = 4096

// banList is the connection gater: peers on it can neither dial nor be dialled.
type banList struct {
	auth *authenticator // nil unless the network is private
	gate *dialGate      // nil if every address may be dialled

	mu    sync.Mutex
	until map[peer.ID]time.Time
}

func newBanList() *banList { return &banList{until: map[peer.ID]time.Time{}} }

func (b *banList) set(id peer.ID, d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.until, id)
	if d <= 0 {
		return
	}
	if len(b.until) >= maxBans {
		b.evict()
	}
	b.until[id] = time.Now().Add(d)
}

// evict drops expired bans and, if the list is still full, the ban that expires first.
func (b *banList) evict() {
	now := time.Now()
	var first peer.ID
	for id, t := range b.until {
		if t.Before(now) {
			delete(b.until, id)
		} else if first == "" || t.Before(b.until[first]) {
			first = id
		}
	}
	if len(b.until) >= maxBans {
		delete(b.until, first)
	}
}

func (b *banList) has(id peer.ID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	t, ok := b.until[id]
	if ok && !time.Now().Before(t) {
		delete(b.until, id)
		return false
	}
	return ok
}

func (b *banList) InterceptPeerDial(id peer.ID) bool { return !b.has(id) && !b.auth.hasLeft() }

func (b *banList) InterceptAddrDial(id peer.ID, a ma.Multiaddr) bool {
	return b.gate == nil || b.gate.allows(id, a)
}

func (b *banList) InterceptAccept(network.ConnMultiaddrs) bool { return !b.auth.hasLeft() }

func (b *banList) InterceptSecured(_ network.Direction, id peer.ID, _ network.ConnMultiaddrs) bool {
	return !b.has(id)
}

func (b *banList) InterceptUpgraded(c network.Conn) (bool, control.DisconnectReason) {
	return b.auth.proveQUIC(c) == nil, 0
}
