package node

import (
	"context"
	"encoding/json"
	"net/netip"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"
)

// linkHints are what the magnet links of this node say besides the image. They are kept in
// the data directory, for the links that commands print while no node runs.
type linkHints struct {
	Nodes    []string `json:"nodes,omitempty"`   // multiaddrs of this node
	Clients  []string `json:"clients,omitempty"` // its host:port for BitTorrent clients
	Trackers []string `json:"trackers,omitempty"`
	WebSeeds []string `json:"web_seeds,omitempty"`
}

// peerHints are the addresses that a magnet link of ours carries.
func (n *Node) peerHints() (libp2p, bittorrent []string) {
	libp2p = n.host.Hints(maxHints)
	if at := n.host.Forwarded(); at.IsValid() {
		return libp2p, []string{at.String()}
	}
	return libp2p, bitTorrentHints(n.swarm.Addr(), n.host.Hints(4*maxHints))
}

// saveHints writes down what links say, whenever that has changed.
func (n *Node) saveHints(ctx context.Context) {
	const often = time.Minute
	kept := readHints(n.cfg.linksFile())
	for {
		now := linkHints{Trackers: publicTrackers(n.cfg.Trackers), WebSeeds: n.cfg.WebSeeds}
		now.Nodes, now.Clients = n.peerHints()
		if !reflect.DeepEqual(now, kept) {
			b, err := json.Marshal(now)
			if err == nil {
				err = writeFileSynced(n.cfg.linksFile(), append(b, '\n'))
			}
			if err != nil {
				n.log.Debug("addresses for links are not written down", "err", err)
			}
			kept = now
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(often):
		}
	}
}

// readHints gives none where nothing was written down, or that cannot be read.
func readHints(path string) (h linkHints) {
	b, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(b, &h) != nil {
		return linkHints{}
	}
	return h
}

// bitTorrentHints are the addresses of a listener for ordinary clients. Where it listens
// on every address, they are those by which nodes reach this one.
func bitTorrentHints(listen string, libp2p []string) []string {
	on, err := netip.ParseAddrPort(listen)
	if err != nil {
		return nil
	}
	if !on.Addr().IsUnspecified() {
		return []string{listen}
	}
	var hints []string
	for _, addr := range libp2p {
		parts := strings.Split(addr, "/") // "", "ip4", "192.0.2.1", "tcp", …
		if len(parts) < 3 || strings.Contains(addr, "/p2p-circuit") {
			continue
		}
		ip, err := netip.ParseAddr(parts[2])
		if err != nil || on.Addr().Is4() && !ip.Is4() {
			continue
		}
		if at := netip.AddrPortFrom(ip, on.Port()).String(); !slices.Contains(hints, at) && len(hints) < maxHints {
			hints = append(hints, at)
		}
	}
	return hints
}

// maxHints bounds the addresses of each kind in a magnet link: it must stay short
// enough to be pasted.
const maxHints = 2

// publicTrackers are those whose URL names no more than a place where anybody may
// announce: a longer path or a query may be the passkey of this node's user.
func publicTrackers(urls []string) []string {
	var out []string
	for _, s := range urls {
		u, err := url.Parse(s)
		if err == nil && u.RawQuery == "" && (u.Path == "" || u.Path == "/" || u.Path == "/announce") {
			out = append(out, s)
		}
	}
	return out
}
