package services

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/peers"
)

// This file has the calls that go to several services in turn.

// OnConnect notifies the services of a new peer.
func (s *Services) OnConnect(p peer.ID) {
	s.Syncer.OnConnect(p)
	s.Witnesses.OnConnect(p)
	s.Site.Connected(p)
	s.Fetches.Connected()
}

// ListPeers returns the connected and remembered peers, with their reputation and their role in the site.
func (s *Services) ListPeers(ctx context.Context) ([]peers.PeerStatus, error) {
	list, err := s.Peers.Peers(ctx)
	s.Site.AnnotatePeers(list)
	return list, err
}

// SetAlias gives an author a local name, unless that conflicts with the trust policy.
func (s *Services) SetAlias(ctx context.Context, a authorlog.Alias) error {
	if err := s.Approver.CheckAlias(a.Name, ledger.AuthorID(a.Author)); err != nil {
		return err
	}
	return s.Syncer.SetAlias(ctx, a)
}

// AppendProposal signs a proposed log entry that needs several signatures, and appends it. If the entry is an
// attestation it notifies the Sharer, because the entry may share an image that must now be seeded.
func (s *Services) AppendProposal(ctx context.Context, proposal string) (authorlog.Appended, error) {
	out, err := s.Publisher.AppendProposal(ctx, proposal)
	if err == nil && out.Type == "attest" {
		err = s.Sharer.OnSigned(ctx, out.Entry)
	}
	return out, err
}
