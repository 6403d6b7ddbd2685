package site

import (
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Status returns the name of this node's site, the number of nodes with which it exchanges cached blobs, and how many
// of those belong to the site.
func (s *Site) Status() api.SiteStatus {
	out := api.SiteStatus{Off: s.cfg.Off, Name: s.members.site}
	if s.cfg.Off {
		return out
	}
	for _, p := range s.deps.Net.Connected() {
		switch {
		case s.IsMember(p):
			out.Members++
			fallthrough
		case s.deps.SiteNetwork.IsNear(p):
			out.Neighbours++
		}
	}
	out.Differ = s.members.mismatchedPeers()
	if out.Name != "" {
		out.Since = &s.members.since
	}
	return out
}

func (m *memberSet) mismatchedPeers() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	ids := make([]peer.ID, 0, len(m.mismatched))
	for p := range m.mismatched {
		ids = append(ids, p)
	}
	return peers.PeerStrings(ids)
}

// Values of api.PeerStatus.Site: a connected peer's relation to this node.
const (
	roleMember    = "member"
	roleNeighbour = "neighbour"
)

// AnnotatePeers marks the neighbours and members in list, and adds the host names of members.
func (s *Site) AnnotatePeers(list []api.PeerStatus) {
	if s.cfg.Off {
		return
	}
	for i := range list {
		p, err := peer.Decode(list[i].ID)
		list[i].Name = s.members.directory.get(p).Name
		switch {
		case err != nil || !list[i].Connected:
		case s.IsMember(p):
			list[i].Site = roleMember
		case s.deps.SiteNetwork.IsNear(p):
			list[i].Site = roleNeighbour
		}
	}
}
