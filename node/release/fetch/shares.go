package fetch

import (
	"context"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxSharers limits how many log entries that share an image from another registry are considered for one magnet link.
const maxSharers = 16

// localShares returns the positions of the stored log entries in which authors share t, an image from another
// registry, trusted authors first. Such an image is downloaded like a release, but keeps its upstream name and has no
// author.
func (f *Fetcher) localShares(t authorlog.Target) (places []store.EntryAt, err error) {
	if t.Magnet == nil || t.Shared.Host != "" {
		return t.SharedAt[:min(len(t.SharedAt), maxSharers)], nil
	}
	all, err := f.deps.Catalog.Shares.Names(t.Infohash(), maxSharers)
	for _, s := range all {
		if _, ok := t.MatchShare(*s.Share, s.Author); ok {
			places = append(places, store.EntryAt{Author: s.Author, Index: s.Entry})
		}
	}
	return places, err
}

// fetchParentIndex verifies a log entry that shares one platform of a multi-platform upstream image. It downloads the
// image's index and checks that it lists the shared manifest, because the entry's author could be lying.
func (f *Fetcher) fetchParentIndex(ctx context.Context, c *Candidate, report func(api.Progress)) error {
	if c.Share == nil || c.Share.Index == nil {
		return nil
	}
	index := *c.Share.Index
	refuse := func(why error) error {
		return f.rejectContent(ctx, c, "", fmt.Errorf("checking the tag's index: %w", why))
	}
	if index.Size > peers.MaxDirectBlob {
		return refuse(fmt.Errorf("%d bytes is too large for an index", index.Size))
	}
	// The index has no infohash, so only a download shows that another author has it.
	isHere := func() bool {
		size, err := f.deps.Blobs.Use(index.Digest)
		return err == nil && size == index.Size && (c.Author == f.deps.Me.ID || f.deps.Gates.IsPublic(ctx, index.Digest))
	}
	if !isHere() {
		if !f.deps.Net.IsOnline() {
			return api.ErrOffline
		}
		ih, err := metainfo.ParseInfohash(c.Release.Infohash)
		if err != nil {
			return err
		}
		d := f.newDownload(ctx, ih, report)
		defer d.close()
		if err := d.fetchDirectUnless(ctx, index.Digest, index.Size, isHere); err != nil {
			return fmt.Errorf("fetching the tag's index: %w", err)
		}
	}
	if err := f.deps.Content.CheckIndexContains(index.Digest, c.Release.Image.Digest); err != nil {
		return refuse(err)
	}
	return nil
}

// sharerLister finds the authors who share an image. See [authorlog.Shares.Of].
type sharerLister interface {
	Of(image string) (all []authorlog.Sharer, more int, err error)
}

// trustedParentIndex returns the upstream index to load into Docker along with the shared image c, or nil. A magnet
// link does not cover the index, and a forged one could make Docker run another manifest. So an image that was fetched
// by link gets its index only if a trusted author shares that index.
func trustedParentIndex(c seed.NamedImage, shares sharerLister) (*image.Descriptor, error) {
	if c.Share == nil || c.Share.Index == nil {
		return nil, nil
	}
	index := *c.Share.Index
	if !c.ByName {
		all, _, err := shares.Of(index.Digest.String())
		vouches := func(s authorlog.Sharer) bool { return s.Trusted && s.Root() == index }
		if err != nil || !slices.ContainsFunc(all, vouches) {
			return nil, err
		}
	}
	return &image.Descriptor{MediaType: index.MediaType, Digest: index.Digest, Size: index.Size}, nil
}
