package images

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// AppendProposal adds this node's signature to a proposed entry that enough other key holders have signed, and appends
// the entry to the author's log.
func (p *Publisher) AppendProposal(ctx context.Context, proposal string) (authorlog.Appended, error) {
	prop, err := ledger.DecodeProposal([]byte(proposal))
	if err != nil {
		return authorlog.Appended{}, authorlog.WrapBadEntry(err)
	}
	out, proved, err := p.appendProposalLocked(ctx, prop)
	if proved == nil || err != nil {
		return out, err
	}
	e, _, err := proved.Verify()
	if err != nil || e.Release == nil {
		p.deps.Signer.Gossip(ctx, proved)
		return out, err
	}
	return out, p.announceRelease(ctx, e, proved)
}

func (p *Publisher) appendProposalLocked(
	ctx context.Context, prop *ledger.Proposal,
) (authorlog.Appended, *ledger.Proved, error) {
	p.deps.Signer.AppendMu.Lock()
	defer p.deps.Signer.AppendMu.Unlock()
	said, err := prop.Verify()
	if err != nil {
		return authorlog.Appended{}, nil, authorlog.WrapBadEntry(err)
	}
	e := said.Entry
	out := authorlog.Appended{Type: e.Type, What: authorlog.DescribeEntry(e), Author: string(e.Author), Entry: e.Index}
	if e.Author != p.deps.Me.ID {
		return out, nil, fmt.Errorf("%w: the proposal belongs to %s", errdefs.ErrNotYours, e.Author)
	}
	if err := p.deps.Signer.EnsureReady(ctx); err != nil {
		return out, nil, err
	}
	key := p.deps.Me.Key
	if said.MustChange > 0 {
		if next, err := p.deps.Me.Files.Next(); err == nil {
			key = next
		}
	}
	if _, err := prop.Sign(key); err != nil && !errors.Is(err, ledger.ErrBadSignature) { // our key may not be a signer
		return out, nil, err
	}
	proved, err := p.deps.Ledger.AppendProposal(ctx, prop)
	if err != nil {
		return out, nil, errdefs.SpaceError(authorlog.WrapBadEntry(err))
	}
	if said.MustChange > 0 {
		keys, kerr := p.deps.Ledger.Keys(p.deps.Me.ID)
		if kerr == nil {
			var key ledger.Key
			if key, kerr = p.deps.Me.Files.Settle(keys); kerr == nil {
				p.deps.Signer.SetKey(key)
			}
			p.deps.Signer.UpdateIdentity()
		}
		err = kerr
	}
	return out, proved, errors.Join(err, p.deps.Signer.IndexOwn(ctx, proved))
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
	hold, ok := p.deps.Seeder.Inventory.Complete(ih)
	if !ok {
		p.deps.Signer.Gossip(ctx, proved)
		return fmt.Errorf("%w: the content of %s:%s; publish it again", errdefs.ErrNotFound, e.Release.Repo, e.Release.Tag)
	}
	p.deps.Seeder.Announce(ctx, ih, hold.Map, proved)
	return nil
}
