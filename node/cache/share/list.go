package share

import (
	"context"
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Shares returns the images that this node shares, sorted by name.
func (s *Sharer) Shares(context.Context) ([]api.SharedImage, error) {
	all, err := s.records("")
	if err != nil {
		return nil, err
	}
	out := []api.SharedImage{}
	for _, e := range all {
		share, err := s.describe(e)
		if api.IsNotFound(err) {
			continue // the share was never signed, or was revoked
		}
		if err != nil {
			return nil, err
		}
		out = append(out, share)
	}
	return out, nil
}

// describe returns the user-facing description of shared tag e, built from its stored state and its signed entry in
// the author's log. It returns api.ErrNotFound if the log has no such entry.
func (s *Sharer) describe(e shareEntry) (api.SharedImage, error) {
	places, err := s.deps.Store.Shares(e.Current.Infohash, s.deps.Me.ID, 16)
	if err != nil {
		return api.SharedImage{}, err
	}
	for _, at := range places {
		said, err := s.deps.Catalog.Shares.At(at, e.name)
		if api.IsNotFound(err) {
			continue // shared under another name, or revoked
		}
		if err != nil {
			return api.SharedImage{}, err
		}
		ih, err := metainfo.ParseInfohash(said.Share.Infohash)
		if err != nil {
			return api.SharedImage{}, err
		}
		out := api.SharedImage{
			Name: e.name, Digest: said.Share.Root().Digest.String(), Since: said.Share.Created, Size: said.Share.Size, Entry: at.Index, Follow: e.Follow,
			Magnet:     s.deps.Seeder.ListedLinkTo(ih, "", e.name, said.Share.Size).String(),
			ShareState: api.ShareState{Checked: e.Checked, Failed: e.Failed},
		}
		if out.Platform = e.platform; e.platform == allPlatforms {
			if out.Platform = ""; len(said.Share.Platforms) == 1 {
				out.Platform = said.Share.Platforms[0]
			}
		}
		_, out.Given = s.deps.Inventory.Complete(ih)
		return out, nil
	}
	return api.SharedImage{}, fmt.Errorf("%w: your log does not say that you share %s", api.ErrNotFound, e.name)
}

// Unshare stops seeding a shared image and following its tag. Signed entries stay in the log.
func (s *Sharer) Unshare(ctx context.Context, name string) error {
	// An author may have claimed the name's host since the tag was shared.
	ref, err := authorlog.ParseRegistryName(s.deps.Catalog.Normalize(name))
	if err != nil || ref.Tag == "" {
		ref, err = s.parseTag(name)
	}
	if err != nil {
		return err
	}
	unlock, err := s.nameLocks.Lock(ctx, ref.String())
	if err != nil {
		return err
	}
	defer unlock()
	all, err := s.records(ref.String())
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return fmt.Errorf("%w: you do not share %s", api.ErrNotFound, ref)
	}
	var images []seededImage
	err = kv.MakeRoom(s.deps.Store.Sharing(), func(tx kv.Txn) error {
		var errs []error
		for _, e := range all {
			images = append(append(images, e.Current), e.Previous...)
			errs = append(errs, tx.Delete(e.key()))
		}
		return errors.Join(errs...)
	})
	if err != nil {
		return fmt.Errorf("saving that it is no longer shared: %w", err)
	}
	return s.stopSeeding(ctx, images)
}

// HasShared reports whether the author's log shares any tag in the repository of name, and returns that repository as
// HOST/REPO. Shares are indexed only by tag and digest, so it reads the log, beginning with the newest entry.
func (s *Sharer) HasShared(ctx context.Context, name string) (repo string, has bool, _ error) {
	ref, err := s.parseTag(name)
	if err != nil {
		return "", false, err
	}
	head, err := s.deps.Ledger.Head(s.deps.Me.ID)
	if err != nil {
		return "", false, err
	}
	for end := head.Size; end > 0 && ctx.Err() == nil; end-- {
		e, _, err := authorlog.ReadEntry(s.deps.Ledger, store.EntryAt{Author: s.deps.Me.ID, Index: end - 1})
		if err != nil {
			return "", false, err
		}
		if e.Share != nil && e.Share.Registry+"/"+e.Share.Repo == ref.Name() {
			return ref.Name(), true, nil
		}
	}
	return ref.Name(), false, ctx.Err()
}
