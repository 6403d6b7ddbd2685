package network

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/upkeep/stick"
)

// buildSticks builds the service that carries images to a site without a network.
func (n *Network) buildSticks() error {
	n.Sticks = stick.New(stick.Deps{
		Store:   n.Store,
		Blobs:   n.Blobs,
		Ledger:  n.Ledger,
		Clock:   n.Clock,
		Catalog: n.Catalog,
		Reader:  n.Reader,
		Syncer:  n.Syncer,
		Founder: func() ledger.AuthorID {
			if n.MemberList == nil {
				return ""
			}
			return n.MemberList.Invitation().Founder
		},
		RegistryPrefix: n.opts.RegistryPrefix,
		TrustedSigners: n.Approver.TrustedSigners,
		SignedBy:       n.Approver.SignedBy,
		Pulls:          n.Pulls,
		Fetcher:        n.Fetcher,
		Inventory:      n.Inventory,
		Content:        n.Content,
		Gates:          n.Gates,
		Tars:           n.Tars,
		Documents:      n.Documents,
		Receiver:       n.newReceiver(),
		Pinner:         n.Pinner,
		Pins:           n.PinState,
		Puller:         n.Puller,
		Sharer:         n.Sharer,
		Pulled:         n.Pulled,
		Tags:           n.Tags,
		Origins:        n.Transfers.Origins,
		Signatures:     n.SignatureFinder,
	}, n.serviceLog)
	return nil
}
