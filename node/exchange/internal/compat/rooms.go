// Package compat keeps the result types of Exchange.Rooms and Exchange.JournalCopier compatible with earlier versions
// of the API. Their fields are copies, so assigning to them does not affect the node.
package compat

import (
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/cache/share"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/donation"
	"github.com/dockchains/dockchain/node/upkeep/preheat"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// Rooms holds a node's internal services under the field names that earlier versions of the API exported, for backward
// compatibility.
type Rooms struct {
	*Domains
	Peers       *peers.Peers
	Transfers   *transfers.Transfers
	Trust       *authorlog.Validator
	Catalog     *authorlog.Catalog
	Quotas      *authorlog.Quotas
	Forks       *authorlog.Forks
	Logs        *authorlog.Reader
	Logsync     *authorlog.Syncer
	Witnesses   *authorlog.Witnesses
	Copies      *authorlog.CopyFinder
	Signing     *signing.Signer
	Dates       *authorlog.Dates
	Tars        *seed.Tars
	Updates     *delta.Updater
	Documents   *documents.Service
	Fetch       *fetch.Fetcher
	Contents    *fetch.ContentsReader
	Publish     *publish.Publisher
	Site        *site.Site
	Holders     *seeders.Finder
	Tags        *tags.Resolver
	Pullthrough *mirror.Puller
	Sharing     *share.Sharer
	Signatures  *signatures.Finder
	Approval    *trustpolicy.Approver
	Verifying   *trustpolicy.Verifier
	Standing    *trustpolicy.Rater
	Fetches     *retention.Fetches
	Pins        *retention.Pinner
	Retention   *retention.Collector
	Spare       *donation.Donor
	Preheating  *preheat.Preheater
	Loads       *retention.Loads
}

// NewRooms copies the services in s into a Rooms, which exposes them under the field names of earlier versions of the
// API.
func NewRooms(s *services.Services) *Rooms {
	return &Rooms{
		Domains:     newDomains(s.Deps),
		Peers:       s.Peers,
		Transfers:   s.Transfers,
		Trust:       s.Validator,
		Catalog:     s.Catalog,
		Quotas:      s.Quotas,
		Forks:       s.Forks,
		Logs:        s.Reader,
		Logsync:     s.Syncer,
		Witnesses:   s.Witnesses,
		Copies:      s.CopyFinder,
		Signing:     s.Signer,
		Dates:       s.Dates,
		Tars:        s.Tars,
		Updates:     s.Updater,
		Documents:   s.Documents,
		Fetch:       s.Fetcher,
		Contents:    s.ContentsReader,
		Publish:     s.Publisher,
		Site:        s.Site,
		Holders:     s.HolderFinder,
		Tags:        s.Tags,
		Pullthrough: s.Puller,
		Sharing:     s.Sharer,
		Signatures:  s.SignatureFinder,
		Approval:    s.Approver,
		Verifying:   s.Verifier,
		Standing:    s.Rater,
		Fetches:     s.Fetches,
		Pins:        s.Pinner,
		Retention:   s.Collector,
		Spare:       s.Donor,
		Preheating:  s.Preheater,
		Loads:       s.Loads,
	}
}
