package network

import (
	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/author/talk"
)

// buildAuthorFeatures builds the services for timestamps, encrypted documents and discussion threads.
func (n *Network) buildAuthorFeatures() (err error) {
	n.Stamper = timestamps.New(n.cfg.Dates, timestamps.Deps{
		Sockets:   n.cfg.Sockets,
		Me:        n.Me,
		Store:     n.Store,
		Ledger:    n.Ledger,
		Clock:     n.Clock,
		Journal:   n.Journal,
		Validator: n.Validator,
		Dates:     n.Dates,
		Catalog:   n.Catalog,
		Signer:    n.Signer,
	}, n.log)
	sealed := sealing.Config{Home: n.cfg.Home, KeyFile: n.cfg.AuthorDir().ReaderKeyFile(), Journal: n.cfg.Trustees()}
	n.Sealer, err = sealing.New(sealed, sealing.Deps{
		Me:      n.Me,
		Store:   n.Store.Storage(),
		Ledger:  n.Ledger,
		Clock:   n.Clock,
		Net:     n.remote.Net,
		Pause:   n.remote.Pause,
		Peers:   n.Peers,
		Catalog: n.Catalog,
		Syncer:  n.Syncer,
		Signer:  n.Signer,
		Sources: signing.Sources{Registries: n.Puller, Local: n.pushed},
	}, n.log)
	if err != nil {
		return err
	}
	n.Talk, err = talk.New(talk.Config{Home: n.cfg.Home, MustKeep: n.mustKeep}, talk.Deps{
		Me:         n.Me,
		Store:      n.Store.Storage(),
		Entries:    n.Store,
		Ledger:     n.Ledger,
		Clock:      n.Clock,
		Net:        n.remote.Net,
		Pause:      n.remote.Pause,
		Peers:      n.Peers,
		Catalog:    n.Catalog,
		Syncer:     n.Syncer,
		Signer:     n.Signer,
		IsFrozen:   n.Validator.IsFrozen,
		VouchesFor: n.Quotas.VouchesFor,
		Circle:     n.Rater.Circle,
		Key:        n.keyring.Local,
	}, n.log)
	return err
}
