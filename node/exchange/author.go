package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// The identity of a node and its view of the network.
type (
	Author      = identity.Author
	AuthorFiles = identity.AuthorFiles
	Copies      = identity.Copies
	Copy        = identity.Copy
	Network     = peers.Network
	PeerInfo    = peers.PeerInfo
	PeerStatus  = peers.PeerStatus
)

// Requests and results of the methods that append to this node's author log.
type (
	AcceptRequest   = signing.AcceptRequest
	AttestRequest   = signing.AttestRequest
	AuthorStatus    = signing.AuthorStatus
	EndorseRequest  = signing.EndorseRequest
	KeyChange       = signing.KeyChange
	RecoverRequest  = signing.RecoverRequest
	Recovered       = signing.Recovered
	RevokeRequest   = signing.RevokeRequest
	Revoked         = signing.Revoked
	RevokedKey      = signing.RevokedKey
	Said            = signing.Appended
	TransferRequest = signing.TransferRequest
	Voice           = signing.Identity
	VouchRequest    = signing.VouchRequest
	Way             = signing.Way
)

// NewRestored returns the state that tracks an author whose keys were restored from a backup. Such an author must not
// sign until the current size of its log is known.
var NewRestored = identity.NewRestored

// AcceptRepository accepts a repository that another author transferred to this one.
func (x *Exchange) AcceptRepository(ctx context.Context, req AcceptRequest) (Said, error) {
	return x.services().Signer.AcceptRepository(ctx, req)
}

// AppendProposal signs a draft log entry that enough of the author's other key holders have signed, and appends it to
// the author's log.
func (x *Exchange) AppendProposal(ctx context.Context, proposal string) (Said, error) {
	return x.services().AppendProposal(ctx, proposal, Way{})
}

// Attest signs an attestation about an image.
func (x *Exchange) Attest(ctx context.Context, req AttestRequest) (Said, error) {
	return x.services().Signer.Attest(ctx, req, signing.Sources{Registries: x.services().Puller, Local: x.Pushed})
}

// Author returns the keys that sign for an author.
func (x *Exchange) Author(ctx context.Context, name string) (AuthorStatus, error) {
	return x.services().Signer.Author(ctx, name)
}

// Voice returns the author identity with which this node signs. A node running from a copy of the data directory must
// not use that identity at the same time.
func (x *Exchange) Voice() Voice { return x.services().Signer.Identity() }

// Endorse signs an endorsement of an image.
func (x *Exchange) Endorse(ctx context.Context, req EndorseRequest) (Said, error) {
	return x.services().Signer.Endorse(ctx, req, signing.Sources{Registries: x.services().Puller, Local: x.Pushed})
}

// ProposeKeys proposes a change of the author's keys. The new keys must also sign the proposal.
func (x *Exchange) ProposeKeys(ctx context.Context, req KeyChange) (Said, error) {
	return x.services().Signer.ProposeKeys(ctx, req)
}

// RecoverKeys replaces the author's keys after a compromise, and invalidates the log entries that req selects. Those
// among them that protect users, such as revocations, are signed again so that they stay in effect.
func (x *Exchange) RecoverKeys(ctx context.Context, req RecoverRequest) (Recovered, error) {
	return x.services().Actions.Keys.RecoverKeys(ctx, req)
}

// NobodyElse records the user's confirmation, after restoring a backup, that no other node has a copy of the author's
// log. The node may then sign without first asking peers for newer entries.
func (x *Exchange) NobodyElse(ctx context.Context) (AuthorStatus, error) {
	return x.services().Signer.Restoration.NobodyElse(ctx)
}

// RetireAuthor ends this author's log, for good.
func (x *Exchange) RetireAuthor(ctx context.Context) (AuthorStatus, error) {
	return x.services().Signer.RetireAuthor(ctx)
}

// Revoke revokes a tag, an image digest or a signing key. A tag stays revoked until it is published again. Revoking a
// digest is permanent, and also works for images that this author only endorsed or attested. Revoking a key
// permanently invalidates its signatures.
func (x *Exchange) Revoke(ctx context.Context, req RevokeRequest) (Revoked, error) {
	return x.services().Signer.Revoke(ctx, req)
}

// RotateKeys replaces the author's signing keys with new ones, so that existing copies of the data directory can no
// longer sign. If such a copy is running, the node also gets a new peer ID at its next start.
func (x *Exchange) RotateKeys(ctx context.Context) (AuthorStatus, error) {
	return x.services().Actions.Keys.RotateKeys(ctx)
}

// Transfer gives a repository to another author, who has to accept it.
func (x *Exchange) Transfer(ctx context.Context, req TransferRequest) (Said, error) {
	return x.services().Signer.Transfer(ctx, req)
}

// Vouch makes the nodes that trust this node's author accept more of another author's log, until a given time. It
// replaces any earlier vouch for that author.
func (x *Exchange) Vouch(ctx context.Context, req VouchRequest) (Said, error) {
	return x.services().Signer.Vouch(ctx, req)
}
