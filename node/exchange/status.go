package exchange

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
)

// Status counts what this node has. Version, home and addresses are the node's
// to fill in.
func (x *Exchange) Status(ctx context.Context) (Status, error) {
	s := Status{
		Author: string(x.Me.ID), Images: len(x.services().Seeder.Inventory.All()),
		Transfers: x.services().Transfers.Fetches.List(), Started: x.services().Peers.Started,
	}
	const page = 1024
	var after ledger.AuthorID
	for {
		heads, err := x.Ledger.Heads(after, page)
		if err != nil {
			return s, err
		}
		for _, h := range heads {
			s.Authors++
			s.Entries += h.Size
			after = h.Author
		}
		if len(heads) < page {
			break
		}
	}
	var err error
	if s.Releases, err = x.Index.Len(); err != nil {
		return s, err
	}
	if lag := x.services().Catalog.Lag(); lag.Total > 0 {
		s.Indexing = &lag
	}
	u := x.Blobs.Usage()
	s.Blobs, s.Bytes = int(u.Blobs), u.Bytes
	if s.Storage, err = x.services().Collector.StorageStatus(ctx); err != nil {
		return s, err
	}
	if s.Today, err = x.today(); err != nil {
		return s, err
	}
	if s.Frozen, err = x.services().Reader.FrozenReason(x.Me.ID); err != nil {
		return s, err
	}
	s.Thaws = s.Frozen != "" && s.Frozen != ledger.FaultKeys
	s.Copies, s.Restored, s.Replaced = x.services().CopyFinder.Copies(), x.Me.Restored.Lacks(), x.services().Signer.Restoration.Replaced()
	if x.Net != nil {
		s.Peer = x.Net.ID().String()
		s.Peers = len(x.Net.Connected())
		l := x.services().Quotas.Limits()
		s.Limits = &l
		around := x.services().Site.Status()
		s.Site = &around
		s.RegistriesAway = x.services().Tags.Unreachable()
	}
	return s, err
}
