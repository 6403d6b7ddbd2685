package services

import "github.com/dockchains/dockchain/node/release/seed"

// buildSeeding builds the services that keep track of the stored images, and serve them.
func (s *Services) buildSeeding(cfg Config, deps Deps) (err error) {
	s.Inventory = seed.NewInventory()
	s.Content = seed.NewContent(seed.ContentDeps{
		Store: deps.Store,
		Blobs: deps.Blobs,
	}, s.Log)
	s.Gates = seed.NewGates(seed.GatesDeps{
		Store:     deps.Store,
		Blobs:     deps.Blobs,
		Origins:   s.Transfers.Origins,
		Validator: s.Validator,
		Catalog:   s.Catalog,
		Inventory: s.Inventory,
		Content:   s.Content,
	})
	s.LocalImages, err = seed.OpenLocalImages(seed.LocalImagesDeps{
		Store:     deps.Store,
		Blobs:     deps.Blobs,
		Clock:     deps.Clock,
		Inventory: s.Inventory,
		Content:   s.Content,
		Gates:     s.Gates,
	}, s.Log)
	if err != nil {
		return err
	}
	s.Tars = seed.NewTars(cfg.CacheDir, seed.TarsDeps{
		Blobs:  deps.Blobs,
		Layers: s.Layers,
	})
	s.Seeder = seed.NewSeeder(cfg.Links, seed.SeederDeps{
		Me:          deps.Me,
		Store:       deps.Store,
		Blobs:       deps.Blobs,
		Ledger:      deps.Ledger,
		Net:         deps.Net,
		Swarm:       deps.Swarm,
		Pause:       deps.Pause,
		Validator:   s.Validator,
		Catalog:     s.Catalog,
		Quotas:      s.Quotas,
		Syncer:      s.Syncer,
		Inventory:   s.Inventory,
		Content:     s.Content,
		Gates:       s.Gates,
		LocalImages: s.LocalImages,
		OnUpload:    s.recordUpload,
		LeakCheck:   deps.LeakCheck,
	}, s.Log)
	return nil
}
