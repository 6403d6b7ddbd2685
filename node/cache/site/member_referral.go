package site

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// A referral is a peer to which this node may have no connection, and the node that named it.
type referral struct{ peer, via peer.ID }

// connect makes sure that r.peer is a neighbour. It dials only peers that a member has named, and these must prove that
// they are members too. A peer that times out is skipped for a while. Small sites dial nobody, because a member
// without a connection has left.
func (s *Site) connect(ctx context.Context, r referral) error {
	if s.IsMember(r.peer) {
		return nil
	}
	if s.members.count() < minTrackedPeers || (r.via != s.deps.Net.ID() && !s.IsMember(r.via)) {
		if s.IsNeighbour(r.peer) {
			return nil
		}
		return errAbsent
	}
	dialling, cancel := context.WithTimeout(ctx, s.cfg.AnswerWithin)
	defer cancel()
	unlock, err := s.dials.Lock(dialling, string(r.peer))
	if err != nil {
		return err
	}
	defer unlock()
	if s.IsMember(r.peer) { // the download of another layer has connected
		return nil
	}
	if err := s.learnAddrs(dialling, r); err != nil { // the DHT may know them
		s.log.Debug("cannot get a site member's addresses", "peer", r.peer, "err", err)
	}
	err = s.handshake(dialling, r.peer)
	if err != nil && dialling.Err() != nil && ctx.Err() == nil {
		s.health.skipFor(r.peer, neighbourCooldown)
	}
	return err
}

func (s *Site) learnAddrs(ctx context.Context, r referral) error {
	if r.via == s.deps.Net.ID() {
		return s.deps.SiteNetwork.Meet(r.peer, s.cardOf(r.peer))
	}
	card, err := s.deps.Net.Request(ctx, r.via, peers.OpCard, peers.Encode(cardRequest{r.peer}))
	if err != nil {
		return err
	}
	return s.deps.SiteNetwork.Meet(r.peer, card)
}

// cardOf returns the signed peer record of a current or former member, or nil.
func (s *Site) cardOf(p peer.ID) []byte {
	if s.IsMember(p) {
		return s.deps.SiteNetwork.Card(p)
	}
	was, _ := s.members.known.Peek(p)
	return was.peerRecord
}

// handleCard responds to a member with the signed peer record of another member.
func (s *Site) handleCard(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
	q, err := peers.DecodeMessage[cardRequest](req)
	if err != nil {
		return nil, err
	}
	if card := s.cardOf(q.Peer); s.IsMember(from) && len(card) > 0 {
		return card, nil
	}
	return nil, api.ErrNotFound
}
