package network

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
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// This file has the calls that go to several services in turn.

// OnConnect notifies the services of a new peer.
func (n *Network) OnConnect(p peer.ID) {
	n.Syncer.OnConnect(p)
	n.Witnesses.OnConnect(p)
	n.Site.Connected(p)
	n.Puller.Connected(p)
	n.Fetches.Connected()
}

// ListPeers returns the connected and remembered peers, with their reputation and their role in the site.
func (n *Network) ListPeers(ctx context.Context) ([]api.PeerStatus, error) {
	list, err := n.Peers.Peers(ctx)
	n.Site.AnnotatePeers(list)
	return list, err
}

// AppendProposal signs a proposed log entry that needs several signatures, and appends it. If the entry is an
// attestation it notifies the Sharer, because the entry may share an image that must now be seeded.
func (n *Network) AppendProposal(ctx context.Context, proposal string, way api.Way) (api.Said, error) {
	out, err := n.Publisher.AppendProposal(ctx, proposal, way)
	if err == nil && out.Type == "attest" {
		err = n.Sharer.OnSigned(ctx, out.Entry)
	}
	return out, err
}

// neededAuthors returns the authors whose logs the services need, even if the user has not named them.
func (n *Network) neededAuthors() []ledger.AuthorID {
	return slices.Concat(n.Rater.LastCircle(), n.Pinner.FollowedAuthors(), n.Copier.ConfiguredAuthors())
}

func (n *Network) publishers() map[ledger.AuthorID]bool { return n.Seeder.Publishers() }

// enforceLogBudget evicts strangers' logs until ctx ends. It starts once it is known whom the user's trust reaches.
func (n *Network) enforceLogBudget(ctx context.Context) {
	for n.Rater.LastCircle() == nil {
		if !retry.Sleep(ctx, time.Second) {
			return
		}
	}
	n.Quotas.Run(ctx)
}

// handleLog serves a peer's request for log entries.
func (n *Network) handleLog(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	n.Syncer.OnLogRequest(from, req)
	return n.Reader.HandleLog(ctx, from, req)
}

// Fetch downloads an image that the user has asked for, and reports who has signed it.
func (n *Network) Fetch(ctx context.Context, req api.FetchRequest, report func(api.Progress)) (api.Fetched, error) {
	got, err := n.UserPulls.Fetch(ctx, req, pull.Options{Interactive: true, Progress: report})
	if err != nil {
		return got, err
	}
	got.SignedBy = n.Approver.SignedBy(ctx, got.Ref, digest.Digest(got.Digest))
	if got.Author != "" {
		return got, nil
	}
	name, reason, err := n.Approver.ReleasedByOwner(ctx, got.Ref, digest.Digest(got.Digest))
	if name != "" {
		got.ReleasedBy, got.Verdict.Reasons = name, append(got.Verdict.Reasons, reason)
	}
	return got, err
}

// Endorse signs an endorsement of an image, which may be a release, a pushed image, or one of another registry.
func (n *Network) Endorse(ctx context.Context, req api.EndorseRequest) (api.Said, error) {
	sources := signing.Sources{Registries: n.Puller, Local: n.pushed, CheckOwner: n.Pulls.CheckOwner}
	return n.Signer.Endorse(ctx, req, sources)
}

// Attest signs an attestation about an image, which it finds as [Network.Endorse] does.
func (n *Network) Attest(ctx context.Context, req api.AttestRequest) (api.Said, error) {
	return n.Signer.Attest(ctx, req, signing.Sources{Registries: n.Puller, Local: n.pushed})
}

// verifierAPI is the Verifier for names whose domain may still have to be looked up.
type verifierAPI struct {
	*trustpolicy.Verifier
	names *claims.Names
}

func (v verifierAPI) VerifyImage(ctx context.Context, req api.VerifyRequest, report func(api.Progress)) (got api.Verified, err error) {
	err = v.names.WithDomainLookup(ctx, req.Target, func() error {
		got, err = v.Verifier.VerifyImage(ctx, req, report)
		return err
	})
	return got, err
}
