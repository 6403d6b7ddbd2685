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

// AppendProposal adds what enough people signed to this author's log, after the
// key that is here has signed it too.
func (publisher *Publisher) AppendProposal(ctx context.Context, proposal string) (authorlog.Appended, error) {
	p, err := ledger.DecodeProposal([]byte(proposal))
	if err != nil {
		return authorlog.Appended{}, authorlog.WrapBadEntry(err)
	}
	out, proved, err := publisher.appendProposalLocked(ctx, p)
	if proved == nil || err != nil {
		return out, err
	}
	e, _, err := proved.Verify()
	if err != nil || e.Release == nil {
		publisher.deps.Signer.Gossip(ctx, proved)
		return out, err
	}
	return out, publisher.announceRelease(ctx, e, proved)
}

func (publisher *Publisher) appendProposalLocked(ctx context.Context, p *ledger.Proposal) (authorlog.Appended, *ledger.Proved, error) {
	publisher.deps.Signer.AppendMu.Lock()
	defer publisher.deps.Signer.AppendMu.Unlock()
	said, err := p.Verify()
	if err != nil {
		return authorlog.Appended{}, nil, authorlog.WrapBadEntry(err)
	}
	e := said.Entry
	out := authorlog.Appended{Type: e.Type, What: authorlog.DescribeEntry(e), Author: string(e.Author), Entry: e.Index}
	if e.Author != publisher.deps.Me.ID {
		return out, nil, fmt.Errorf("%w: the proposal is of %s", errdefs.ErrNotYours, e.Author)
	}
	if err := publisher.deps.Signer.EnsureReady(ctx); err != nil {
		return out, nil, err
	}
	key := publisher.deps.Me.Key
	if said.MustChange > 0 {
		if next, err := publisher.deps.Me.Files.Next(); err == nil {
			key = next
		}
	}
	if _, err := p.Sign(key); err != nil && !errors.Is(err, ledger.ErrBadSignature) { // a key that is not among them need not sign
		return out, nil, err
	}
	proved, err := publisher.deps.Ledger.AppendProposal(ctx, p)
	if err != nil {
		return out, nil, errdefs.SpaceError(authorlog.WrapBadEntry(err))
	}
	if said.MustChange > 0 {
		keys, kerr := publisher.deps.Ledger.Keys(publisher.deps.Me.ID)
		if kerr == nil {
			var key ledger.Key
			if key, kerr = publisher.deps.Me.Files.Settle(keys); kerr == nil {
				publisher.deps.Signer.SetKey(key)
			}
			publisher.deps.Signer.UpdateIdentity()
		}
		err = kerr
	}
	return out, proved, errors.Join(err, publisher.deps.Signer.IndexOwn(ctx, proved))
}

// announceRelease holds the image of an own release, which was imported when it
// was proposed, and announces it.
func (publisher *Publisher) announceRelease(ctx context.Context, e *ledger.Entry, p *ledger.Proved) error {
	defer publisher.deps.Blobs.Lease()()
	if err := publisher.deps.Seeder.RestoreOwnReleases(ctx); err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(e.Release.Infohash)
	if err != nil {
		return err
	}
	hold, ok := publisher.deps.Seeder.Inventory.Complete(ih)
	if !ok {
		publisher.deps.Signer.Gossip(ctx, p)
		return fmt.Errorf("%w: the content of %s:%s; publish it again", errdefs.ErrNotFound, e.Release.Repo, e.Release.Tag)
	}
	publisher.deps.Seeder.Announce(ctx, ih, hold.Map, p)
	return nil
}
