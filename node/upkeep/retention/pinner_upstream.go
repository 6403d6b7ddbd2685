package retention

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// ownPlatform is the platform of this machine's containers.
const ownPlatform = "linux/" + runtime.GOARCH

// resolveUpstream returns the image that ref names, and stores its root manifest. With noFetch it downloads nothing,
// and takes a tag from the cache.
func (pn *Pinner) resolveUpstream(ctx context.Context, ref upstream.Ref, noFetch bool) (digest.Digest, error) {
	if !noFetch {
		peek := transfers.PullRequest{Target: ref.String(), Client: transfers.SelfClient, Peek: true}
		opts := pull.Options{Requester: access.As(access.Local), SkipRules: pull.StoreOnly}
		got, err := pn.deps.Pulls.Pull(ctx, peek, opts)
		return got.Root.Digest, err
	}
	if ref.Digest != "" {
		if _, err := pn.deps.Blobs.Stat(ref.Digest); err != nil {
			return "", fmt.Errorf("%w: %s is incomplete here", api.ErrNotFound, ref)
		}
		return ref.Digest, pn.deps.Puller.CheckRepository(ctx, access.As(access.Local), ref)
	}
	ref.Tag = cmp.Or(ref.Tag, image.DefaultTag)
	if last, ok := pn.deps.Puller.CachedTag(ref); ok {
		return last.Root.Digest, nil
	}
	return "", fmt.Errorf("%w: %s was not pulled", api.ErrNotFound, ref)
}

// completePin downloads what is missing of rec, an image in ref's repository, and fills in its platforms and size. It
// fails unless all of that is on the disk afterwards. With noFetch it only checks. It refuses an image that the owner of
// its name has revoked.
//
// If rec names no platform, completePin pins this machine's platform. The image may lack that platform, or noFetch may
// forbid downloading it. completePin then pins the platforms that are already complete on the disk.
func (pn *Pinner) completePin(
	ctx context.Context, ref upstream.Ref, rec pinRecord, noFetch bool, report func(api.Progress),
) (pinRecord, error) {
	if err := pn.deps.Pulls.CheckOwner(ctx, ref, rec.Digest); err != nil {
		return rec, err
	}
	if rec.platforms != nil {
		return pn.completePlatforms(ctx, ref, rec, noFetch, report)
	}
	rec.platforms = platforms{ownPlatform}
	got, err := pn.completePlatforms(ctx, ref, rec, noFetch, report)
	if err == nil || (!noFetch && !errors.Is(err, image.ErrNoPlatform)) {
		return got, err
	}
	if err := pn.restoreLayers(ctx, rec.Digest); err != nil {
		return rec, err
	}
	rec.platforms = pn.storedPlatforms(ctx, rec.Digest)
	if pulled, perr := pn.completePlatforms(ctx, ref, rec, true, report); perr == nil {
		return pulled, nil
	}
	return got, err
}

func (pn *Pinner) completePlatforms(
	ctx context.Context, ref upstream.Ref, rec pinRecord, noFetch bool, report func(api.Progress),
) (pinRecord, error) {
	if _, err := pn.deps.Blobs.Stat(rec.Digest); err != nil && !noFetch {
		byDigest := upstream.Ref{Host: ref.Host, Repo: ref.Repo, Digest: rec.Digest}
		if _, err := pn.resolveUpstream(ctx, byDigest, false); err != nil {
			return rec, err
		}
	}
	if pn.indexEntries(rec.Digest) == nil {
		rec.platforms = nil // the image is not an index, so it has no platforms to choose from
	}
	for _, platform := range rec.platforms.each() {
		if noFetch {
			break
		}
		opts := pull.Options{SkipRules: pull.StoreOnly, Progress: report}
		if err := pn.deps.Pulls.Download(ctx, ref, rec.Digest, platform, opts); err != nil {
			return rec, err
		}
	}
	// Copy back the layers that only containerd stores, including those of platforms that are not pinned.
	if err := pn.restoreLayers(ctx, rec.Digest); err != nil {
		return rec, err
	}
	var whole bool
	if rec.Size, whole = pn.measure(ctx, rec); !whole {
		return rec, fmt.Errorf("%w: %s is incomplete here", api.ErrNotFound, ref)
	}
	return rec, nil
}

// indexEntries returns the manifests that root lists, or nil unless it is a stored index.
func (pn *Pinner) indexEntries(root digest.Digest) []image.Descriptor {
	b, err := pn.deps.Content.ReadBlob(root, image.MaxManifest)
	if err != nil {
		return nil
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return nil
	}
	return doc.Manifests
}

// storedPlatforms returns the platforms of the index root that are complete on the disk.
func (pn *Pinner) storedPlatforms(ctx context.Context, root digest.Digest) (stored platforms) {
	for _, m := range pn.indexEntries(root) {
		if m.Platform == nil || m.Platform.OS == "unknown" { // an attestation
			continue
		}
		one := platforms{image.FormatPlatform(*m.Platform)}
		if _, whole := pn.measure(ctx, pinRecord{Digest: root, platforms: one}); whole {
			stored = append(stored, one...)
		}
	}
	slices.Sort(stored)
	return slices.Compact(stored)
}

// cachedAs returns a name under which the image root was pulled from another registry. It searches the records with
// the given key prefixes, in order.
func (pn *Pinner) cachedAs(root digest.Digest, prefixes ...string) (ref upstream.Ref, found bool) {
	err := pn.deps.Upstream.View(func(tx kv.Txn) error {
		for _, prefix := range prefixes {
			for key, b := range tx.Each(prefix, "") {
				if a, err := pulled.DecodeTagRecord(b); err == nil && a.Root.Digest == root {
					ref, err = upstream.ParseRef(key)
					if found = err == nil; found {
						return nil
					}
				}
			}
		}
		return tx.Err()
	})
	return ref, found && err == nil
}

// repairUpstream fetches the missing files of a pinned image of another registry, or renews its signatures if it is
// complete. It also upgrades the pins of earlier versions of dockchain, which fetched no layers, by giving them a name
// and a platform.
func (pn *Pinner) repairUpstream(ctx context.Context, rec pinRecord) error {
	ref, err := upstream.ParseRef(rec.Name)
	if err != nil {
		var ok bool
		if ref, ok = pn.cachedAs(rec.Digest, pulled.TagKey, pulled.ImageKey); !ok {
			return nil // no registry is known for it, because it was pushed to this node
		}
		err := pn.updatePin(rec.Digest, func(p *pinRecord) {
			others := p.names.without(p.shownName())
			p.nameAs(ref)
			p.names = p.names.with(others...)
		})
		if err != nil {
			return err
		}
	}
	if pn.deps.Pause.Active() {
		return nil
	}
	if _, whole := pn.measure(ctx, rec); whole {
		if pn.deps.Metadata != nil && !pn.deps.PinState.Pins.isLimited(ref.Host, pn.deps.Clock.Now()) {
			pn.deps.Metadata.Renew(ctx, ref.Name(), rec.Digest)
		}
		return nil
	}
	// Give up after a minute without progress, because the checks of other pins wait for this one.
	ctx, report, stop := withStallTimeout(transfers.WithBackground(ctx), time.Minute, nil)
	defer stop()
	got, err := pn.completePin(ctx, ref, rec, false, report)
	if err != nil || rec.platforms != nil {
		return err
	}
	return pn.updatePin(rec.Digest, func(p *pinRecord) {
		if p.platforms == nil {
			p.platforms, p.Size = got.platforms, got.Size
		}
	})
}

// withStallTimeout returns a context that ends once the returned function has reported no progress for limit. A limit
// of 0 means none. A warning counts as progress, because it explains a wait that has its own limit.
func withStallTimeout(
	ctx context.Context, limit time.Duration, report func(api.Progress),
) (_ context.Context, _ func(api.Progress), stop func()) {
	if limit <= 0 {
		return ctx, report, func() {}
	}
	report = transfers.Reporter(report)
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() {
		cancel(fmt.Errorf("%w: nothing arrived for %s (--timeout)", api.ErrUpstream, limit))
	})
	var done sync.Map // bytes, by item
	watch := func(p api.Progress) {
		if before, _ := done.Swap(p.Item, p.Done); before != p.Done || p.Warning != "" {
			timer.Reset(limit)
		}
		report(p)
	}
	return ctx, watch, func() {
		timer.Stop()
		cancel(nil)
	}
}

// measure returns the size of the pinned platforms of an unreleased image, and whether all their blobs are stored.
func (pn *Pinner) measure(ctx context.Context, rec pinRecord) (size int64, whole bool) {
	_, err := pn.deps.Blobs.Stat(rec.Digest)
	whole = err == nil
	seen := map[digest.Digest]bool{}
	for _, platform := range rec.platforms.each() {
		root, err := rec.Digest, error(nil)
		if platform != "" {
			root, err = manifestFor(ctx, pn.deps.Content, rec.Digest, platform)
		}
		if err == nil {
			err = pn.WalkBlobs(root, func(d digest.Digest, n int64) {
				if _, err := pn.deps.Blobs.Stat(d); err != nil {
					whole = false
				}
				if !seen[d] {
					seen[d], size = true, size+n
				}
			})
		}
		whole = whole && err == nil
	}
	return size, whole
}

// checkPlatform returns an error if the stored image root lacks platform, unless platform is empty or root is an
// artifact. [Pinner.completePin] does not notice that for a single manifest, which it pins for any machine.
func (pn *Pinner) checkPlatform(ctx context.Context, root digest.Digest, platform string) error {
	wanted, err := parsePlatforms(platform)
	if err != nil || wanted == nil {
		return err
	}
	desc, err := storedRoot(pn.deps.Content, root)
	if err == nil {
		_, err = selectStored(ctx, pn.deps.Content, desc, wanted[0])
	}
	return err
}

// manifestFor returns the digest of image root's manifest for platform, using only stored blobs. That is root itself if
// it is a single manifest or an artifact.
func manifestFor(ctx context.Context, blobs blobReader, root digest.Digest, platform string) (digest.Digest, error) {
	desc, err := storedRoot(blobs, root)
	if err != nil || !image.IsIndex(desc.MediaType) {
		return desc.Digest, err
	}
	return selectStored(ctx, blobs, desc, platform)
}

// storedRoot returns the descriptor of the stored manifest or index root.
func storedRoot(blobs blobReader, root digest.Digest) (image.Descriptor, error) {
	b, err := blobs.ReadBlob(root, image.MaxManifest)
	if err != nil {
		return image.Descriptor{}, err
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return image.Descriptor{}, err
	}
	return image.Descriptor{MediaType: doc.MediaType, Digest: root, Size: int64(len(b))}, nil
}

// selectStored is [image.Select] for stored blobs. It returns root for an artifact, which suits every platform.
func selectStored(ctx context.Context, blobs blobReader, root image.Descriptor, platform string) (digest.Digest, error) {
	p, err := image.ParsePlatform(platform)
	if err != nil {
		return "", err
	}
	m, err := image.Select(ctx, root, p, func(_ context.Context, d image.Descriptor) ([]byte, error) {
		return blobs.ReadBlob(d.Digest, max(d.Size, image.MaxManifest))
	})
	if errors.Is(err, image.ErrPlatformless) {
		return root.Digest, nil
	}
	return m.Digest, err
}
