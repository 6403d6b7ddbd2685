package p2p

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/p2p/peeraddr"
)

const (
	maxCandidates = 64 // most remembered addresses in one round of dials; as many again for visitors
	// maxUnclassifiedBackoff replaces maxBackoff for peers that an earlier version saved, which may be visitors. It
	// applies only with a public address: a node behind NAT has dialled its peers, and needs them after an outage.
	maxUnclassifiedBackoff = 24 * time.Hour
	// maxVisit tells CI jobs from lasting members, which may rely on this node's calls after it has moved.
	maxVisit = 30 * time.Minute
	// maxLineDelay is how long after a start either side may still be offline, as after a power cut.
	maxLineDelay = time.Hour
)

// A candidate is a configured or remembered peer that is not connected.
type candidate struct {
	peer.AddrInfo
	maxBackoff time.Duration
}

// A selection says which candidates a round of dials includes.
type selection int

const (
	allPeers     selection = iota
	regularPeers           // all but visitors
	outsidePeers           // regular peers, at their addresses beyond this machine's subnets
)

// candidates returns the peers to dial, with all their addresses.
func (h *Host) candidates(which selection) map[peer.ID]candidate {
	out := map[peer.ID]candidate{}
	add := func(info peer.AddrInfo, limit time.Duration) {
		if c, ok := out[info.ID]; ok {
			info.Addrs, limit = append(info.Addrs, c.Addrs...), c.maxBackoff
		}
		out[info.ID] = candidate{info, limit}
	}
	for _, info := range h.unconnected(h.cfg.Bootstrap, which) {
		add(info, maxBackoff)
	}
	if h.cfg.Known == nil {
		return out
	}
	var visitors map[peer.ID]bool
	if h.cfg.Visitors != nil {
		visitors = h.cfg.Visitors()
	}
	taken := map[bool]int{} // addresses of visitors, and of the others
	for _, info := range h.unconnected(h.cfg.Known(), which) {
		isVisitor, isClassified := visitors[info.ID]
		if h.cfg.Visitors == nil || h.IsNamed(info.ID) {
			isVisitor, isClassified = false, true
		}
		if (isVisitor && which != allPeers) || taken[isVisitor] == maxCandidates {
			continue
		}
		// Neighbours that have left also list relays, and the private addresses of their other interfaces.
		if which == outsidePeers && !h.IsNamed(info.ID) && !slices.ContainsFunc(info.Addrs, isPublicDirect) {
			continue
		}
		taken[isVisitor]++
		if isClassified || !h.policy.hasPublic(ipV4) {
			add(info, maxBackoff)
		} else {
			add(info, maxUnclassifiedBackoff)
		}
	}
	return out
}

// unconnected parses addrs, and returns those that are worth dialling.
func (h *Host) unconnected(addrs []string, which selection) (out []peer.AddrInfo) {
	for _, s := range addrs {
		info, err := peeraddr.Parse(s)
		if err != nil || info.ID == h.ID() || h.bans.has(info.ID) || h.isConnected(info.ID) {
			continue
		}
		if which != outsidePeers || slices.ContainsFunc(info.Addrs, h.isOffLink) {
			out = append(out, info)
		}
	}
	return out
}

func (h *Host) isConnected(id peer.ID) bool {
	return h.base.Network().Connectedness(id) == network.Connected
}

// IsVisitor reports whether a peer has opened all its connections itself, within the last half hour, and is not a site
// member (see Favour).
func (h *Host) IsVisitor(id peer.ID) bool {
	return !h.hasDialled(id) && !h.isFavoured(id) && h.connectedFor(id) < maxVisit
}

func (h *Host) connectedFor(id peer.ID) (longest time.Duration) {
	for _, c := range h.base.Network().ConnsToPeer(id) {
		longest = max(longest, time.Since(c.Stat().Opened))
	}
	return longest
}

// promoteVisitors saves the remembered visitors that have stayed as regular peers.
func (h *Host) promoteVisitors() {
	if h.cfg.Visitors == nil {
		return
	}
	for id, wasVisitor := range h.cfg.Visitors() {
		if wasVisitor && h.connectedFor(id) >= maxVisit {
			h.remember(id)
		}
	}
}

// A visitorSchedule decides which visitors are dialled: those that the node remembers at its start, or when it gains
// an IP, for at most maxLineDelay. At other times they know where to find it.
type visitorSchedule struct {
	ips     []netip.Addr // this node's, when awaited was filled
	until   time.Time
	awaited map[peer.ID]candidate
}

// due returns the regular candidates, and those among all that are awaited.
func (v *visitorSchedule) due(ips []netip.Addr, all, regular map[peer.ID]candidate) map[peer.ID]candidate {
	if v.until.IsZero() || slices.ContainsFunc(ips, func(ip netip.Addr) bool { return !slices.Contains(v.ips, ip) }) {
		*v = visitorSchedule{ips, time.Now().Add(maxLineDelay), all}
	}
	maps.DeleteFunc(v.awaited, func(id peer.ID, _ candidate) bool {
		_, isUnconnected := all[id]
		return !isUnconnected || time.Now().After(v.until)
	})
	due := maps.Clone(regular)
	for id := range v.awaited {
		due[id] = all[id]
	}
	return due
}

func (h *Host) directIPs() (ips []netip.Addr) {
	for _, a := range h.addrs() {
		if ip, relayed := remoteIP(a); !relayed {
			ips = append(ips, ip)
		}
	}
	return ips
}
