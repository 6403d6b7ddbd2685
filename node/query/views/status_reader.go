package views

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// StatusReaderDeps are the dependencies of a [StatusReader].
type StatusReaderDeps struct {
	Me          *identity.Author
	Blobs       *blobs.Store
	Ledger      *ledger.Ledger
	Index       *index.Index
	Net         peers.Network
	Peers       *peers.Peers
	Transfers   *transfers.Transfers
	Catalog     *authorlog.Catalog
	Quotas      *authorlog.Quotas
	Reader      *authorlog.Reader
	CopyFinder  *authorlog.CopyFinder
	Signer      *signing.Signer
	Inventory   *seed.Inventory
	LocalImages imageRecords
	Site        *site.Site
	Tags        *tags.Resolver
	Collector   *retention.Collector
	Copier      *journalcopies.Copier
	Keeper      *replicas.Keeper // stores copies of other machines' journals; nil if none are kept
}

// imageRecords has the methods of package seed that this package uses.
type imageRecords interface {
	IsRemoved(infohash string) bool
}

// A StatusReader collects a node's status from its services.
type StatusReader struct {
	deps StatusReaderDeps
	own  ownReleases
}

// NewStatusReader returns a StatusReader.
func NewStatusReader(deps StatusReaderDeps) *StatusReader {
	return &StatusReader{deps: deps, own: ownReleases{ledger: deps.Ledger, author: deps.Me.ID}}
}

// Status returns the state of the stores, logs and peers. The caller adds version, home and addresses.
func (r *StatusReader) Status(ctx context.Context) (api.Status, error) {
	s, err := r.Brief()
	if err != nil {
		return s, err
	}
	s.Images, s.Transfers = len(r.deps.Inventory.All()), r.deps.Transfers.Fetches.List()
	if s.Authors, s.Entries, err = r.countLogs(); err != nil {
		return s, err
	}
	u := r.deps.Blobs.Usage()
	s.Blobs, s.Bytes = int(u.Blobs), u.Bytes
	if s.Storage, err = r.deps.Collector.StorageStatus(ctx); err != nil {
		return s, err
	}
	if s.Today, err = r.today(); err != nil {
		return s, err
	}
	if s.Frozen, err = r.deps.Reader.FrozenReason(r.deps.Me.ID); err != nil {
		return s, err
	}
	s.Thaws = s.Frozen != "" && s.Frozen != ledger.FaultKeys
	s.Copies = r.deps.CopyFinder.Unexpected()
	s.Restored = r.deps.Me.Restored.Lacks()
	s.Replaced = r.deps.Signer.Restoration.Replaced()
	s.UsesCIKey = r.deps.Me.UsesCIKey
	if r.deps.Net.IsOnline() {
		l := r.deps.Quotas.Limits()
		s.Limits = &l
		site := r.deps.Site.Status()
		s.Site = &site
		s.RegistriesAway = r.deps.Tags.Unreachable()
	}
	return s, err
}

// MemberStatus returns the figures that the members of a site show of each other.
func (r *StatusReader) MemberStatus() (api.MemberStatus, error) {
	u := r.deps.Blobs.Usage()
	today, err := r.today()
	return api.MemberStatus{
		Started: r.deps.Peers.Started,
		Peers:   len(r.deps.Net.Connected()),
		Images:  len(r.deps.Inventory.All()),
		Bytes:   u.Bytes,
		Quota:   u.Quota,
		Free:    u.Free,
		Today:   today,
	}, err
}

// Brief returns the part of the status that does not depend on the stored images.
func (r *StatusReader) Brief() (s api.Status, err error) {
	s.Author, s.Started = string(r.deps.Me.ID), r.deps.Peers.Started
	s.Peer, s.Peers = r.deps.Net.ID().String(), len(r.deps.Net.Connected())
	if lag := r.deps.Catalog.Lag(); lag.Total > 0 {
		s.Indexing = &lag
	}
	s.Releases, err = r.deps.Index.Len()
	return s, err
}

// MissingReleases returns the author's current releases that are not completely on the disk, or nil if there are none.
// It leaves out those that the user revoked or removed, and those that the node is not expected to store.
func (r *StatusReader) MissingReleases(
	ctx context.Context, isExpected func(repo, tag string) bool,
) (*api.MissingReleases, error) {
	return r.own.missing(ctx, func(own ownRelease) bool {
		return isExpected(own.repo, own.tag) &&
			!r.deps.Inventory.HasComplete(own.infohash) && !r.deps.LocalImages.IsRemoved(own.infohash)
	})
}

// HoldsOwnRelease reports whether a current release of the node's author is on the disk.
func (r *StatusReader) HoldsOwnRelease(ctx context.Context) bool {
	all, _ := r.own.list(ctx) // the status reports the error
	return slices.ContainsFunc(all, func(own ownRelease) bool { return r.deps.Inventory.HasComplete(own.infohash) })
}

// countLogs returns the number of logs and their total number of entries.
func (r *StatusReader) countLogs() (logs int, entries uint64, _ error) {
	const page = 1024
	var after ledger.AuthorID
	for {
		heads, err := r.deps.Ledger.Heads(after, page)
		if err != nil {
			return logs, entries, err
		}
		for _, h := range heads {
			logs++
			entries += h.Size
			after = h.Author
		}
		if len(heads) < page {
			return logs, entries, nil
		}
	}
}

// today returns today's pull statistics, or nil if nothing was pulled.
func (r *StatusReader) today() (*api.PullFigures, error) {
	f, err := r.deps.Transfers.Savings.Today()
	if err != nil || f.Pulls == 0 {
		return nil, err
	}
	return &f, nil
}

// JournalCopies returns the nodes that copy this node's journal, which has size entries, and the copies kept here.
func (r *StatusReader) JournalCopies(size uint64) (to []api.JournalCopiedTo, here []api.JournalCopy) {
	for _, t := range r.deps.Copier.Targets(size) {
		to = append(to, api.JournalCopiedTo(t))
	}
	if r.deps.Keeper == nil {
		return to, nil
	}
	for _, s := range r.deps.Keeper.List() {
		c := api.JournalCopy{
			Author:  string(s.Author),
			Name:    r.deps.Catalog.NameOf(s.Author),
			Entries: s.Entries,
			Heard:   s.Heard,
			Silent:  s.Silent,
			Wrong:   s.Wrong,
			Missed:  s.Missed,
		}
		if s.Wrong != "" {
			c.Since = &s.Since
		}
		here = append(here, c)
	}
	return to, here
}
