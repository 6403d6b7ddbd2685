package services

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/upkeep/stick"
)

// buildSticks builds the service that carries images to a site without a network.
func (s *Services) buildSticks(_ Config, deps Deps) error {
	s.Sticks = stick.New(stick.Deps{
		Store:   deps.Store,
		Blobs:   deps.Blobs,
		Ledger:  deps.Ledger,
		Clock:   deps.Clock,
		Catalog: s.Catalog,
		Reader:  s.Reader,
		Syncer:  s.Syncer,
		Founder: func() ledger.AuthorID {
			if deps.Members == nil {
				return ""
			}
			return deps.Members.Invitation().Founder
		},
		RegistryPrefix: deps.RegistryPrefix,
		TrustedSigners: s.Approver.TrustedSigners,
		SignedBy:       s.Approver.SignedBy,
		Pulls:          s.Pulls,
		Fetcher:        s.Fetcher,
		Inventory:      s.Inventory,
		Content:        s.Content,
		Gates:          s.Gates,
		Tars:           s.Tars,
		Documents:      s.Documents,
		Receiver:       s.newReceiver(deps),
		Pinner:         s.Pinner,
		Pins:           s.PinState,
		Puller:         s.Puller,
		Sharer:         s.Sharer,
		Pulled:         s.Pulled,
		Tags:           s.Tags,
		Origins:        s.Transfers.Origins,
		Signatures:     s.SignatureFinder,
	}, s.Log)
	return nil
}
