package publish

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// AppendProposal adds this node's signature to a proposed entry that enough other key holders have signed, and appends
// the entry to the author's log.
func (p *Publisher) AppendProposal(
	ctx context.Context, proposal string, opts api.Way,
) (api.Said, error) {
	prop, err := ledger.DecodeProposal([]byte(proposal))
	if err != nil {
		return api.Said{}, signing.WrapBadEntry(err)
	}
	pub := &publication{publisher: p, lease: p.deps.Blobs.NewLease(), report: transfers.Reporter(nil)}
	defer pub.close()
	out, proved, err := p.deps.Signer.AppendProposal(ctx, prop, opts, func(s *keeper.Session, r *ledger.Release) error {
		pub.keeper = s
		if err := pub.addImageOf(ctx, r); err != nil {
			return fmt.Errorf("%w; append the proposal on the machine that made it", err)
		}
		pub.offerNames(ctx, r.Image.Digest)
		return pub.upload(ctx)
	})
	if proved == nil || err != nil {
		return out, err
	}
	e, _, err := proved.Verify()
	if err != nil || e.Release == nil {
		p.deps.Signer.Gossip(ctx, proved)
		return out, err
	}
	if ih, err := metainfo.ParseInfohash(e.Release.Infohash); err == nil && pub.keeper != nil {
		defer p.deps.OnKept(ih)
	}
	return out, p.announceRelease(ctx, e, proved)
}

// announceRelease registers and announces the image of release e, once enough key holders have signed it. The image's
// blobs were already imported when the release was proposed.
func (p *Publisher) announceRelease(ctx context.Context, e *ledger.Entry, proved *ledger.Proved) error {
	defer p.deps.Blobs.NewLease().AddImage(e.Release.Image.Digest).Add(e.Release.Torrents.Digest).Release()
	if err := p.deps.Seeder.RestoreOwnReleases(ctx); err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(e.Release.Infohash)
	if err != nil {
		return err
	}
	hold, ok := p.deps.Inventory.Complete(ih)
	if !ok {
		p.deps.Signer.Gossip(ctx, proved)
		return fmt.Errorf("%w: the content of %s:%s; publish it again", api.ErrNotFound, e.Release.Repo, e.Release.Tag)
	}
	p.deps.Seeder.Announce(ctx, ih, hold.Map, proved)
	p.deps.Updater.PrepareOwnRelease(e.Author, hold.Map)
	return nil
}
