// Package authorlogtest builds real log services for the tests of other packages.
package authorlogtest

import (
	"testing"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/traffic/offline"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Config is optional. The zero value gives an offline node with default settings.
type Config struct {
	Rule       policy.Rule
	Quota      quota.Config
	Clock      clock.Source
	Net        peers.Network
	Router     notices.Router
	Witness    *witness.Witness
	Claims     authorlog.Claims
	IsRegistry func(host string) bool
	CheckSize  func([]ledger.Statement) error
}

// Logs are the services of package authorlog, a Signer, and the stores below them.
type Logs struct {
	*authortest.Stores
	Peers      *peers.Peers
	Transfers  *transfers.Transfers
	Validator  *authorlog.Validator
	Dates      *authorlog.Dates
	Catalog    *authorlog.Catalog
	Quotas     *authorlog.Quotas
	Reader     *authorlog.Reader
	Forks      *authorlog.Forks
	CopyFinder *authorlog.CopyFinder
	Syncer     *authorlog.Syncer
	Witnesses  *authorlog.Witnesses
	Signer     *signing.Signer
}

// Open builds the services on stores.
func Open(t testing.TB, stores *authortest.Stores, cfg Config) *Logs {
	t.Helper()
	s, log := &Logs{Stores: stores}, authortest.DiscardLogger
	if cfg.Net == nil {
		cfg.Net = offline.Network{}
	}
	var err error
	s.Peers = peers.New(peers.Deps{
		Reputation: s.Reputation,
		Clock:      cfg.Clock,
		Net:        cfg.Net,
	}, log)
	s.Transfers, err = transfers.New(transfers.PullConfig{}, transfers.Deps{
		Store: s.Store,
		Blobs: s.Blobs,
		Clock: cfg.Clock,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	s.Validator, err = authorlog.NewValidator(cfg.Rule, authorlog.ValidatorDeps{
		Me:     s.Me,
		Store:  s.Store,
		Ledger: s.Ledger,
		Clock:  cfg.Clock,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	s.Dates = authorlog.NewDates(authorlog.DatesConfig{}, authorlog.DatesDeps{
		Me:        s.Me,
		Store:     s.Store,
		Ledger:    s.Ledger,
		Clock:     cfg.Clock,
		Validator: s.Validator,
	}, log)
	s.Catalog, err = authorlog.NewCatalog(authorlog.CatalogDeps{
		Claims:     cfg.Claims,
		IsRegistry: cfg.IsRegistry,
		Me:         s.Me,
		Store:      s.Store,
		Blobs:      s.Blobs,
		Ledger:     s.Ledger,
		Index:      s.Index,
		Clock:      cfg.Clock,
		Validator:  s.Validator,
		Dates:      s.Dates,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	s.Quotas, err = authorlog.NewQuotas(cfg.Quota, 0, authorlog.QuotasDeps{
		Me:        s.Me,
		Store:     s.Store,
		Ledger:    s.Ledger,
		Index:     s.Index,
		Clock:     cfg.Clock,
		Validator: s.Validator,
		Catalog:   s.Catalog,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	s.Reader = authorlog.NewReader(authorlog.ReaderDeps{
		Me:      s.Me,
		Store:   s.Store,
		Ledger:  s.Ledger,
		Dates:   s.Dates,
		Catalog: s.Catalog,
		Quotas:  s.Quotas,
	}, log)
	s.Forks = authorlog.NewForks(authorlog.ForksDeps{
		Store:      s.Store,
		Ledger:     s.Ledger,
		Reputation: s.Reputation,
		Net:        cfg.Net,
		Peers:      s.Peers,
		Validator:  s.Validator,
		Catalog:    s.Catalog,
		Quotas:     s.Quotas,
	}, log)
	s.CopyFinder = authorlog.NewCopyFinder(authorlog.CopyFinderDeps{
		Me:     s.Me,
		Net:    cfg.Net,
		Copies: offline.Network{},
	}, log)
	s.Syncer = authorlog.NewSyncer(authorlog.SyncerDeps{
		Me:         s.Me,
		Store:      s.Store,
		Ledger:     s.Ledger,
		Reputation: s.Reputation,
		Net:        cfg.Net,
		Peers:      s.Peers,
		Transfers:  s.Transfers,
		Validator:  s.Validator,
		Catalog:    s.Catalog,
		Quotas:     s.Quotas,
		Forks:      s.Forks,
		CopyFinder: s.CopyFinder,
		Router:     cfg.Router,
	}, log)
	s.Witnesses, err = authorlog.NewWitnesses(authorlog.WitnessesDeps{
		Me:        s.Me,
		Store:     s.Store,
		Ledger:    s.Ledger,
		Peers:     s.Peers,
		Clock:     cfg.Clock,
		Net:       cfg.Net,
		Witness:   cfg.Witness,
		Validator: s.Validator,
		Catalog:   s.Catalog,
		Forks:     s.Forks,
		Syncer:    s.Syncer,
	}, log)
	if err != nil {
		t.Fatal(err)
	}
	s.Signer = signing.New(signing.Deps{
		Me:         s.Me,
		Store:      s.Store,
		Ledger:     s.Ledger,
		Reputation: s.Reputation,
		Clock:      cfg.Clock,
		Net:        cfg.Net,
		Validator:  s.Validator,
		Catalog:    s.Catalog,
		Quotas:     s.Quotas,
		Reader:     s.Reader,
		CopyFinder: s.CopyFinder,
		Syncer:     s.Syncer,
		Witnesses:  s.Witnesses,
		CheckSize:  cfg.CheckSize,
	}, log)
	return s
}
