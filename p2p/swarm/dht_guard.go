package swarm

import (
	"net"
	"sync"
	"time"

	"github.com/anacrolix/dht/v2/krpc"
	"github.com/anacrolix/torrent/bencode"
	"github.com/anacrolix/torrent/metainfo"
)

// A dhtFilterConn drops DHT packets that would crash the DHT library, which dereferences missing query arguments and
// allocates addresses of negative length.
type dhtFilterConn struct{ net.PacketConn }

func (c dhtFilterConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, from, err := c.PacketConn.ReadFrom(b)
		if err != nil || isSafeDHTPacket(b[:n]) {
			return n, from, err
		}
	}
}

// isSafeDHTPacket reports whether the DHT library can handle b without a panic. It also rejects BEP 44 puts, because
// this node stores no items.
func isSafeDHTPacket(b []byte) (ok bool) {
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	var m krpc.Msg
	if err := bencode.Unmarshal(b, &m); err != nil {
		return false
	}
	switch m.Y {
	case "q":
		return m.A != nil && m.Q != "put"
	case "r":
		return m.R != nil
	case "e":
		return m.E != nil
	}
	return false
}

// Limits of dhtPeerStore.
const (
	maxAnnounced      = 2000 // most torrents for which peers are stored
	maxAnnouncedPeers = 50   // most peers stored for one torrent
	announcementTTL   = 30 * time.Minute
)

// A dhtPeerStore stores the announcements that this node receives in the mainline DHT. It replaces the DHT library's
// store, which is unbounded.
type dhtPeerStore struct {
	mu        sync.Mutex
	byHash    map[metainfo.Hash]map[string]announcement
	lastPrune time.Time // when expired announcements were last removed
}

type announcement struct {
	addr krpc.NodeAddr
	at   time.Time
}

// AddPeer implements peer_store.Interface.
func (a *dhtPeerStore) AddPeer(ih metainfo.Hash, addr krpc.NodeAddr) {
	if addr.Port <= 0 || addr.Port > 65535 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	if a.byHash == nil {
		a.byHash = map[metainfo.Hash]map[string]announcement{}
	}
	if now.Sub(a.lastPrune) > time.Minute {
		a.expire(now)
	}
	peers := a.byHash[ih]
	if peers == nil {
		if len(a.byHash) >= maxAnnounced {
			return
		}
		peers = map[string]announcement{}
		a.byHash[ih] = peers
	}
	key := addr.String()
	if _, known := peers[key]; known || len(peers) < maxAnnouncedPeers {
		peers[key] = announcement{addr, now}
	}
}

// expire removes announcements older than announcementTTL. The caller holds mu.
func (a *dhtPeerStore) expire(now time.Time) {
	a.lastPrune = now
	for ih, peers := range a.byHash {
		for key, p := range peers {
			if now.Sub(p.at) > announcementTTL {
				delete(peers, key)
			}
		}
		if len(peers) == 0 {
			delete(a.byHash, ih)
		}
	}
}

// GetPeers implements peer_store.Interface.
func (a *dhtPeerStore) GetPeers(ih metainfo.Hash) []krpc.NodeAddr {
	a.mu.Lock()
	defer a.mu.Unlock()
	var out []krpc.NodeAddr
	for _, p := range a.byHash[ih] {
		if time.Since(p.at) <= announcementTTL {
			out = append(out, p.addr)
		}
	}
	return out
}
