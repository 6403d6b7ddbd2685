package services

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/pull"
)

// This file has the calls that go to several services in turn.

// OnConnect notifies the services of a new peer.
func (s *Services) OnConnect(p peer.ID) {
	s.Syncer.OnConnect(p)
	s.Witnesses.OnConnect(p)
	s.Site.Connected(p)
	s.Puller.Connected(p)
	s.Fetches.Connected()
}

// ListPeers returns the connected and remembered peers, with their reputation and their role in the site.
func (s *Services) ListPeers(ctx context.Context) ([]api.PeerStatus, error) {
	list, err := s.Peers.Peers(ctx)
	s.Site.AnnotatePeers(list)
	return list, err
}

// AppendProposal signs a proposed log entry that needs several signatures, and appends it. If the entry is an
// attestation it notifies the Sharer, because the entry may share an image that must now be seeded.
func (s *Services) AppendProposal(ctx context.Context, proposal string, way api.Way) (api.Said, error) {
	out, err := s.Publisher.AppendProposal(ctx, proposal, way)
	if err == nil && out.Type == "attest" {
		err = s.Sharer.OnSigned(ctx, out.Entry)
	}
	return out, err
}

// neededAuthors returns the authors whose logs the services need, even if the user has not named them.
func (s *Services) neededAuthors() []ledger.AuthorID {
	return slices.Concat(s.Rater.LastCircle(), s.Pinner.FollowedAuthors(), s.Copier.ConfiguredAuthors())
}

func (s *Services) publishers() map[ledger.AuthorID]bool { return s.Seeder.Publishers() }

// enforceLogBudget evicts strangers' logs until ctx ends. It starts once it is known whom the user's trust reaches.
func (s *Services) enforceLogBudget(ctx context.Context) {
	for s.Rater.LastCircle() == nil {
		if !retry.Sleep(ctx, time.Second) {
			return
		}
	}
	s.Quotas.Run(ctx)
}

// handleLog serves a peer's request for log entries.
func (s *Services) handleLog(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	s.Syncer.OnLogRequest(from, req)
	return s.Reader.HandleLog(ctx, from, req)
}

// Fetch downloads an image that the user has asked for, and reports who has signed it.
func (s *Services) Fetch(ctx context.Context, req api.FetchRequest, report func(api.Progress)) (api.Fetched, error) {
	got, err := s.Pulls.Fetch(ctx, req, pull.Options{
		Interactive: true,
		Progress:    report,
		OnFetched:   s.Donor.Forget, // a requested image no longer counts as donated space
	})
	if err == nil {
		got.SignedBy = s.Approver.SignedBy(ctx, got.Ref, digest.Digest(got.Digest))
	}
	return got, err
}

// Endorse signs an endorsement of an image, which may be a release, a pushed image, or one of another registry.
func (s *Services) Endorse(ctx context.Context, req api.EndorseRequest) (api.Said, error) {
	return s.Signer.Endorse(ctx, req, signing.Sources{Registries: s.Puller, Local: s.Deps.Pushed})
}

// Attest signs an attestation about an image, which it finds as [Services.Endorse] does.
func (s *Services) Attest(ctx context.Context, req api.AttestRequest) (api.Said, error) {
	return s.Signer.Attest(ctx, req, signing.Sources{Registries: s.Puller, Local: s.Deps.Pushed})
}

// Status returns the status of the services, together with that of the node's other parts.
func (s *Services) Status(ctx context.Context) (api.Status, error) {
	return s.Deps.Node.Status(ctx, s.StatusReader)
}
