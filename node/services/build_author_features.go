package services

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/author/talk"
)

// buildAuthorFeatures builds the services for timestamps, encrypted documents and discussion threads.
func (s *Services) buildAuthorFeatures(f *Features, deps Deps, log *slog.Logger) (err error) {
	s.Stamper = timestamps.New(f.Timestamps, timestamps.Deps{
		Sockets:   deps.Sockets,
		Me:        deps.Me,
		Store:     deps.Store,
		Ledger:    deps.Ledger,
		Clock:     deps.Clock,
		Journal:   f.Journal,
		Validator: s.Validator,
		Dates:     s.Dates,
		Catalog:   s.Catalog,
		Signer:    s.Signer,
	}, log)
	s.Sealer, err = sealing.New(f.Sealing, sealing.Deps{
		Me:      deps.Me,
		Store:   deps.Store.Storage(),
		Ledger:  deps.Ledger,
		Clock:   deps.Clock,
		Net:     deps.Net,
		Pause:   deps.Pause,
		Peers:   s.Peers,
		Catalog: s.Catalog,
		Syncer:  s.Syncer,
		Signer:  s.Signer,
		Sources: signing.Sources{Registries: s.Puller, Local: deps.Pushed},
	}, log)
	if err != nil {
		return err
	}
	s.Talk, err = talk.New(f.Talk, talk.Deps{
		Me:         deps.Me,
		Store:      deps.Store.Storage(),
		Entries:    deps.Store,
		Ledger:     deps.Ledger,
		Clock:      deps.Clock,
		Net:        deps.Net,
		Pause:      deps.Pause,
		Peers:      s.Peers,
		Catalog:    s.Catalog,
		Syncer:     s.Syncer,
		Signer:     s.Signer,
		IsFrozen:   s.Validator.IsFrozen,
		VouchesFor: s.Quotas.VouchesFor,
		Circle:     s.Rater.Circle,
		Key:        f.TalkKey,
	}, log)
	return err
}
