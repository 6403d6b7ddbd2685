package authorlog

import (
	"log/slog"

	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/internal/domains"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// Config says what is accepted from other authors.
type Config struct {
	// Rule says whose cosignatures are kept, and whether content without them is refused.
	Rule policy.Rule
	// Quota limits what peers and other authors may bring here.
	Quota quota.Config
}

// Room is everything in this package: its parts reach each other through it.
type Room struct {
	*domains.Domains
	Peers     *peers.Peers
	Transfers *transfers.Transfers

	Validator  *Validator
	Catalog    *Catalog
	Quotas     *Quotas
	Forks      *Forks
	Reader     *Reader
	Syncer     *Syncer
	Witnesses  *Witnesses
	CopyFinder *CopyFinder
	Signer     *Signer
	Dates      *Dates
}

// Open reads what is remembered of all logs. Peers may ask the parts from then on.
func Open(p *peers.Peers, t *transfers.Transfers, cfg Config, log *slog.Logger) (_ *Room, err error) {
	r := &Room{Domains: p.Domains, Peers: p, Transfers: t}
	r.Validator = NewValidator(r, cfg.Rule, log)
	if r.Validator.Blocks, err = openBlocks(r.Store.Storage(), r.Validator.Invalidate); err != nil {
		return nil, err
	}
	if r.Catalog, err = NewCatalog(r, log); err != nil {
		return nil, err
	}
	if r.Quotas, err = NewQuotas(r, cfg.Quota, log); err != nil {
		return nil, err
	}
	r.Dates = &Dates{Room: r, log: log}
	r.Catalog.Subscribe(r.Dates.onEntries)
	r.Forks = NewForks(r, log)
	r.Reader = NewReader(r, log)
	r.Syncer = NewSyncer(r, log)
	r.Witnesses = NewWitnesses(r, log)
	r.CopyFinder = NewCopyFinder(r, log)
	r.Signer = NewSigner(r, log)
	return r, nil
}
