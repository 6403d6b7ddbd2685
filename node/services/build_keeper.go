package services

import (
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/release/publish"
)

// buildKeeper builds the service that takes uploads from the authors whom this node follows.
func (s *Services) buildKeeper(cfg Config, deps Deps) error {
	s.Keeper = keeper.NewServer(keeper.ServerDeps{
		Net:     deps.Net,
		Ledger:  deps.Ledger,
		Blobs:   deps.Blobs,
		State:   cfg.Keeper.State,
		Limiter: deps.KeeperNet,
		Gzip:    s.Updater,
		Logs:    s.Syncer,
		Rules:   s.Pinner,
		Hints:   cfg.Links.Peers,
		Images:  s.newReceiver(deps),
	}, s.Log)
	return nil
}

// newReceiver returns what takes in the files of a release, from its author or from a stick.
func (s *Services) newReceiver(deps Deps) keeper.Images {
	return publish.NewReceiver(publish.ReceiverDeps{
		Store:       deps.Store,
		Ledger:      deps.Ledger,
		Blocks:      s.Validator.Blocks,
		Quotas:      s.Quotas,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
		Seeder:      s.Seeder,
		Updater:     s.Updater,
		Documents:   s.Documents,
	})
}
