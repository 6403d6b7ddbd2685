package share

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// oldDigestTTL is how long a shared tag's previous image is seeded after the tag has moved.
const oldDigestTTL = 30 * 24 * time.Hour

// Share downloads an upstream image, records the tag's current digest in the author's log, and seeds the image to
// everyone. The share is durable once Share returns without error.
func (s *Sharer) Share(ctx context.Context, req api.ShareRequest, report func(api.Progress)) (api.SharedImage, error) {
	ref, err := s.parseTag(req.Name)
	if err != nil {
		return api.SharedImage{}, err
	}
	unlock, err := s.nameLocks.Lock(ctx, ref.String())
	if err != nil {
		return api.SharedImage{}, err
	}
	defer unlock()
	return s.share(ctx, ref, req, transfers.Reporter(report))
}

// share downloads image ref from its registry, records the tag's digest in the author's log, and seeds the image. The
// caller holds the lock for ref's name.
func (s *Sharer) share(ctx context.Context, ref upstream.Ref, req api.ShareRequest, report func(api.Progress)) (api.SharedImage, error) {
	report(api.Progress{Step: "find", Item: ref.String()})
	root, err := s.queryTag(ctx, ref)
	if err != nil {
		return api.SharedImage{}, fmt.Errorf("asking for %s: %w", ref, err)
	}
	defer s.deps.Blobs.NewLease().AddImage(root.Digest).Release() // until the image is seeded
	if err := s.deps.Pulled.CheckBlocked(ref.Name(), root.Digest); err != nil {
		return api.SharedImage{}, err
	}
	b := imageDownload{sharer: s, who: access.As(access.Guest), ref: ref, report: report}
	t, err := b.selectImage(ctx, root, req)
	if err != nil {
		return api.SharedImage{}, err
	}
	if err := s.deps.Owners.CheckOwner(ctx, ref.String(), t.img.Root.Digest, root.Digest); err != nil {
		return api.SharedImage{}, err
	}
	if err := b.downloadAll(ctx, t.img); err != nil {
		return api.SharedImage{}, fmt.Errorf("fetching %s: %w", ref, api.SpaceError(err))
	}
	if err := image.CheckLayers(ctx, t.img.Root, s.deps.Content.ReadDocument); err != nil {
		return api.SharedImage{}, err
	}
	if s.deps.Registries.IsInner(ctx, ref) { // layers from a public registry cannot leak
		if err := s.deps.Seeder.CheckLeak(ctx, t.img.Root.Digest, req.FromPrivate, req.PrivateLayers); err != nil {
			return api.SharedImage{}, err
		}
	}
	return s.publish(ctx, b, t, req)
}

// parseTag parses a reference to a tag in an upstream registry.
func (s *Sharer) parseTag(name string) (upstream.Ref, error) {
	ref, ok, err := s.deps.Catalog.Shares.ParseUpstreamRef(name)
	switch {
	case err != nil:
		return ref, err
	case !ok:
		return ref, fmt.Errorf("%w: %s is not an image of another registry; to publish your own, use dockchain publish", api.ErrBadRequest, name)
	case ref.Tag == "":
		return ref, fmt.Errorf("%w: share a tag, not a digest: %s", api.ErrBadRequest, name)
	}
	return ref, nil
}

// queryTag resolves a tag in its registry. It returns api.ErrNotOpen if the image requires a login.
func (s *Sharer) queryTag(ctx context.Context, ref upstream.Ref) (root image.Descriptor, err error) {
	if !s.deps.Net.IsOnline() {
		return root, api.ErrOffline
	}
	ref.Digest, err = s.deps.Puller.DigestToSign(ctx, ref)
	if errors.Is(err, api.ErrUpstreamDenied) { // Docker Hub also denies access to unknown names
		return root, fmt.Errorf("%w, or does not exist: %v", api.ErrNotOpen, err) //nolint:errorlint // a login would not help
	}
	if err != nil {
		return root, err
	}
	ref.Tag = ""
	switch _, err := s.deps.Client.CheckOpen(ctx, access.As(access.Guest), ref); {
	case upstream.IsAccessDenied(err):
		return root, api.ErrNotOpen
	case err != nil:
		return root, fmt.Errorf("cannot check whether the image is public: %w", api.UpstreamError(err))
	}
	return s.deps.Puller.Document(ctx, access.As(access.Guest), ref)
}

// updateRecord saves e as the record of its tag. If the image has changed, the previous image stays seeded for
// oldDigestTTL.
func (s *Sharer) updateRecord(e shareEntry) error {
	now := s.deps.Clock.Now().UTC()
	old, known, err := s.find(e.name, e.platform)
	if err != nil {
		return err
	}
	e.Added, e.Checked = now, now
	if known {
		e.Added, e.Previous = old.Added, old.Previous
		if old.Current.Infohash != e.Current.Infohash {
			old.Current.Until = now.Add(oldDigestTTL)
			e.Previous = append(e.Previous, old.Current)
		}
		e.Previous = slices.DeleteFunc(e.Previous, func(g seededImage) bool { return g.Infohash == e.Current.Infohash })
	}
	return s.put(e)
}

// selectImage selects the platforms of root that req asks for, and reads their manifests.
func (b *imageDownload) selectImage(ctx context.Context, root image.Descriptor, req api.ShareRequest) (taggedImage, error) {
	t := taggedImage{root: root, platform: allPlatforms}
	one := root
	want := ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH}
	if req.Platform != "" {
		var err error
		if want, err = image.ParsePlatform(typed.Word(req.Platform)); err != nil {
			return t, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
	}
	if !req.AllPlatforms && (image.IsIndex(root.MediaType) || req.Platform != "") {
		var err error
		t.platform = image.FormatPlatform(want)
		one, err = image.Select(ctx, root, want, b.read)
		if errors.Is(err, image.ErrPlatformless) {
			one, t.platform = root, allPlatforms
		} else if err != nil {
			return t, err
		}
		if one.Digest != root.Digest && b.sharer.deps.Content.CheckIndexContains(root.Digest, one.Digest) != nil { // the manifest is in a nested index
			one, t.platform = root, allPlatforms
		}
	}
	var err error
	if t.img, err = image.Walk(ctx, one, b.read); err != nil {
		return t, fmt.Errorf("reading the image: %w", err)
	}
	return t, nil
}
