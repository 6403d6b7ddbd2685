package actions

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/signing"
)

// KeysDeps are the services that Keys uses.
type KeysDeps struct {
	Node   Node
	Signer *signing.Signer
}

// Keys replaces the author's keys.
type Keys struct{ deps KeysDeps }

// NewKeys returns the actions on keys.
func NewKeys(deps KeysDeps) *Keys { return &Keys{deps} }

// RecoverKeys replaces the author's keys. With req.Alone, it also gives the node a new peer ID at the next start.
// Copies of the data directory keep the old ID, and peers talk to only one of the nodes that share an ID.
func (k *Keys) RecoverKeys(ctx context.Context, req api.RecoverRequest) (api.Recovered, error) {
	got, err := k.deps.Signer.RecoverKeys(ctx, req)
	if err != nil || !req.Alone || req.DryRun {
		return got, err
	}
	return got, k.deps.Node.ResetPeerID()
}

// RotateKeys replaces the author's keys. If another node is running from a copy of this data directory, and so has the
// same peer ID, this node also gets a new peer ID at the next start.
func (k *Keys) RotateKeys(ctx context.Context) (api.AuthorStatus, error) {
	copied := k.deps.Node.SharesPeerID()
	got, err := k.deps.Signer.RotateKeys(ctx)
	if err != nil || !copied {
		return got, err
	}
	return got, k.deps.Node.ResetPeerID()
}
