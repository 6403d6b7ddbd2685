package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// peerTimeout is how long an author without a keeper waits for a peer that has an earlier release.
const peerTimeout = 10 * time.Second

func rootOf(r *ledger.Release) image.Descriptor {
	return image.Descriptor{MediaType: r.Image.MediaType, Digest: r.Image.Digest, Size: r.Image.Size}
}

var errRevoked = fmt.Errorf("%w: a revoked release cannot be a source", api.ErrBadRequest)

// validEntry returns the entry at index of this author's log, or errRevoked if that entry is revoked.
func (p *Publisher) validEntry(index uint64) (*ledger.Entry, error) {
	e, why, err := p.deps.Catalog.EntryAt(store.EntryAt{Author: p.deps.Me.ID, Index: index})
	if err == nil && why != "" {
		return nil, fmt.Errorf("%w: %s", errRevoked, why)
	}
	return e, err
}

// releaseNamed returns this author's release with the tag or digest of ref, from the local log. It returns nil if there
// is none, and errRevoked if the release is revoked.
func (p *Publisher) releaseNamed(ctx context.Context, ref image.Ref) (*ledger.Entry, error) {
	all, err := p.deps.Catalog.Releases(ctx, authorlog.Target{Author: p.deps.Me.ID, Ref: ref})
	if err != nil || len(all) == 0 {
		return nil, err
	}
	return p.validEntry(all[0].Index)
}

// validRelease returns this author's release with the tag or digest of ref, from the local log. It returns nil if there
// is none, or if the release is revoked.
func (p *Publisher) validRelease(ctx context.Context, ref image.Ref) (*ledger.Entry, error) {
	e, err := p.releaseNamed(ctx, ref)
	if errors.Is(err, errRevoked) {
		return nil, nil
	}
	return e, err
}

// releaseWith returns a valid release in repo that contains the manifest d, or nil. An empty repo means any repository.
// It prefers a release of d itself. Otherwise it looks for a released index that lists d, but only among those whose
// torrent map is stored on this node.
func (p *Publisher) releaseWith(ctx context.Context, repo string, d digest.Digest) (*ledger.Entry, error) {
	found, err := p.validRelease(ctx, image.Ref{Repo: repo, Digest: d})
	if err != nil || found != nil {
		return found, err
	}
	err = p.deps.Ledger.EntriesOf(ctx, p.deps.Me.ID, 0, func(e *ledger.Entry) error {
		r := e.Release
		if r == nil || (repo != "" && r.Repo != repo) || !image.IsIndex(r.Image.MediaType) {
			return nil
		}
		// A missing map is skipped. If a client has read d through this node, the map was downloaded then.
		m, _ := p.deps.Content.ReadMap(r.Torrents.Digest)
		if slices.ContainsFunc(m.Blobs, func(b image.TorrentBlob) bool { return b.Digest == d }) {
			valid, _ := p.validEntry(e.Index) // it was just read
			found = cmp.Or(valid, found)
		}
		return nil
	})
	return found, err
}

// isStored reports whether all blobs of the image root are here.
func (p *Publisher) isStored(ctx context.Context, root image.Descriptor) bool {
	img, err := image.Walk(ctx, root, p.deps.Content.ReadDocument)
	return err == nil && !slices.ContainsFunc(img.Blobs, func(b image.Blob) bool {
		_, err := p.deps.Blobs.Stat(b.Digest)
		return err != nil
	})
}

// isProven reports whether each blob of r that this node stores is public, or matches the torrent that r signs for it.
// A match shows that the signer had the bytes, and not just their digest. Without this check, a job could list a
// private layer of this node in a release, and this node would publish the layer when it builds on that release.
func (p *Publisher) isProven(ctx context.Context, r *ledger.Release) bool {
	gate := p.deps.Gates.GateOf(r)
	img, err := image.Walk(ctx, rootOf(r), p.deps.Content.DocumentsBehind(gate))
	return err == nil && !slices.ContainsFunc(img.Blobs, func(b image.Blob) bool {
		return p.deps.Gates.IsWithheld(ctx, gate, access.As(access.Local), b.Digest)
	})
}

// fetchDocuments downloads the torrent map, manifests and configs of r, unless they are here.
func (pub *publication) fetchDocuments(ctx context.Context, r *ledger.Release) error {
	deps := &pub.publisher.deps
	pub.lease.AddImage(r.Image.Digest).Add(r.Torrents.Digest)
	_, mapErr := deps.Content.ReadMap(r.Torrents.Digest)
	if _, err := image.Walk(ctx, rootOf(r), deps.Content.DocumentsBehind(deps.Gates.GateOf(r))); err == nil && mapErr == nil {
		return nil
	}
	return pub.download(ctx, r, deps.Fetcher.FetchDocuments)
}

// fetchImage downloads the blobs of release r that this node lacks, and adds the image to the publication's lease.
func (pub *publication) fetchImage(ctx context.Context, r *ledger.Release) error {
	if pub.lease.AddImage(r.Image.Digest); pub.publisher.isStored(ctx, rootOf(r)) && pub.publisher.isProven(ctx, r) {
		return nil
	}
	return pub.download(ctx, r, func(ctx context.Context, link string) error {
		req := api.FetchRequest{Target: link}
		if pub.keeper == nil {
			req.Timeout = peerTimeout
		}
		_, err := pub.publisher.deps.Fetcher.FetchReleased(ctx, req, fetch.ApproveAll, func(p api.Progress) {
			// Leave out the step "find". It has the magnet link of r, which scripts would mistake for that of the new
			// release.
			if p.Step != "find" {
				pub.report(p)
			}
		})
		return err
	})
}

// download calls get with a magnet link to the earlier release r, so that get can fetch from it. The link leads to the
// keeper, if there is one. A job first downloads the author's log.
func (pub *publication) download(ctx context.Context, r *ledger.Release, get func(context.Context, string) error) error {
	if err := pub.fetchLog(ctx, "it builds on an earlier release"); err != nil {
		return err
	}
	ih, err := metainfo.ParseInfohash(r.Infohash)
	if err != nil {
		return err
	}
	link := metainfo.Magnet{Infohash: ih, Author: string(pub.publisher.deps.Me.ID)}
	if s := pub.keeper; s == nil {
		err = get(ctx, link.String())
	} else {
		link.Addrs = []string{s.Address}
		err = s.Download(ctx, func(ctx context.Context) error { return get(ctx, link.String()) })
	}
	if err != nil {
		return fmt.Errorf("fetching %s/%s:%s: %w", authorlog.SelfAuthor, r.Repo, r.Tag, err)
	}
	return nil
}

// fetchReleasedParts downloads the missing layers of those manifests of img that this author has released before.
func (pub *publication) fetchReleasedParts(ctx context.Context, img *image.Image) error {
	for _, b := range img.Blobs {
		if b.Role != image.RoleManifest || pub.publisher.isStored(ctx, b.Descriptor) {
			continue
		}
		e, err := pub.publisher.releaseWith(ctx, "", b.Digest)
		if err != nil || e == nil {
			return cmp.Or(err, fmt.Errorf("%w: the layers of %s; push them again", api.ErrNotFound, b.Digest))
		}
		if err := pub.fetchImage(ctx, e.Release); err != nil {
			return err
		}
	}
	return nil
}

// promote tries to release img again without downloading its layers. That applies if the author has a keeper and a
// valid release of img, and this node lacks some layers. It checks that the keeper has them all, and returns the
// torrents that the earlier release signed. It returns nil if the caller must derive the torrents as usual, as when the
// layers are stored here, or the keeper lacks one too.
func (pub *publication) promote(ctx context.Context, img *image.Image) (*seed.DerivedTorrents, error) {
	p := pub.publisher
	if pub.keeper == nil || p.isStored(ctx, img.Root) {
		return nil, nil
	}
	if err := pub.fetchLog(ctx, "it lacks layers"); err != nil {
		return nil, err
	}
	e, err := p.validRelease(ctx, image.Ref{Digest: img.Root.Digest})
	if err != nil || e == nil {
		return nil, err
	}
	if err := pub.fetchDocuments(ctx, e.Release); err != nil {
		return nil, err
	}
	m, err := p.deps.Content.ReadMap(e.Release.Torrents.Digest)
	if err != nil {
		return nil, err
	}
	pub.addContent(img)
	if err := pub.upload(ctx); errors.Is(err, api.ErrNoBlob) { // the keeper lacks a layer too
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	ih, err := metainfo.ParseInfohash(e.Release.Infohash)
	return &seed.DerivedTorrents{Map: m, MapBytes: m.Encode(), Infohash: ih}, err
}
