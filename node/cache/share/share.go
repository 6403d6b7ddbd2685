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
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// ShareRequest asks to share an image of another registry.
type ShareRequest struct {
	Name   string `json:"name"`             // the image to share: HOST/REPO[:TAG], or a short name such as postgres:17
	Follow bool   `json:"follow,omitempty"` // also shares later images of the tag
	// Platform is the only platform to share, as os/arch[/variant]. The default is the node's platform.
	Platform     string `json:"platform,omitempty"`
	AllPlatforms bool   `json:"all_platforms,omitempty"` // shares all platforms
	// FromPrivate allows sharing layers that are known only from another, private network.
	FromPrivate bool `json:"from_private,omitempty"`
	// PrivateLayers allows sharing only the listed layers from a private network, as comma-separated digests.
	PrivateLayers string `json:"private_layers,omitempty"`
	signing.Way
}

// Shared is an image of another registry that this node shares.
type Shared struct {
	Name     string    `json:"name"`               // the shared image's name, as HOST/REPO:TAG
	Digest   string    `json:"digest"`             // the digest that the tag pointed to
	Platform string    `json:"platform,omitempty"` // the shared platform; empty for all platforms
	Since    time.Time `json:"since"`              // the day on which you shared this image
	Magnet   string    `json:"magnet"`
	Size     int64     `json:"size"`
	Entry    uint64    `json:"entry"` // index of the entry in your log
	Follow   bool      `json:"follow,omitempty"`
	Came
	State
}

// Came is the outcome of a request to share an image.
type Came struct {
	Existed bool `json:"existed,omitempty"` // the log already had this entry
	// Foreign is the number of non-distributable layers that were left out.
	Foreign  int    `json:"foreign,omitempty"`
	Proposal string `json:"proposal,omitempty"` // the proposed log entry, if others must sign it first
}

// State is the current status of a shared image.
type State struct {
	Given   bool      `json:"given"`            // this node is seeding the image
	Checked time.Time `json:"checked,omitzero"` // when the followed tag was last checked
	Failed  string    `json:"failed,omitempty"` // why the followed tag's current image could not be shared
}

// oldDigestTTL is how long a shared tag's previous image is seeded after the tag has moved.
const oldDigestTTL = 30 * 24 * time.Hour

// Share downloads an upstream image, records the tag's current digest in the author's log, and seeds the image to
// everyone. The share is durable once Share returns without error.
func (s *Sharer) Share(ctx context.Context, req ShareRequest, report func(transfers.Progress)) (Shared, error) {
	ref, err := s.parseTag(req.Name)
	if err != nil {
		return Shared{}, err
	}
	unlock, err := s.nameLocks.Lock(ctx, ref.String())
	if err != nil {
		return Shared{}, err
	}
	defer unlock()
	return s.share(ctx, ref, req, transfers.Reporter(report))
}

// share downloads image ref from its registry, records the tag's digest in the author's log, and seeds the image. The
// caller holds the lock for ref's name.
func (s *Sharer) share(ctx context.Context, ref upstream.Ref, req ShareRequest, report func(transfers.Progress)) (Shared, error) {
	report(transfers.Progress{Step: "find", Item: ref.String()})
	root, err := s.queryTag(ctx, ref)
	if err != nil {
		return Shared{}, fmt.Errorf("asking for %s: %w", ref, err)
	}
	defer s.deps.Blobs.NewLease().AddImage(root.Digest).Release() // until the image is seeded
	if err := s.deps.Pulled.CheckBlocked(ref.Name(), root.Digest); err != nil {
		return Shared{}, err
	}
	b := imageDownload{sharer: s, who: access.As(access.Guest), ref: ref, report: report}
	t, err := b.selectImage(ctx, root, req)
	if err != nil {
		return Shared{}, err
	}
	if err := b.downloadAll(ctx, t.img); err != nil {
		return Shared{}, fmt.Errorf("fetching %s: %w", ref, errdefs.SpaceError(err))
	}
	if err := image.CheckLayers(ctx, t.img.Root, s.deps.Content.ReadDocument); err != nil {
		return Shared{}, err
	}
	if s.deps.Registries.IsInner(ctx, ref) { // layers from a public registry cannot leak
		if err := s.deps.Seeder.CheckLeak(ctx, t.img.Root.Digest, req.FromPrivate, req.PrivateLayers); err != nil {
			return Shared{}, err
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
		return ref, fmt.Errorf("%w: %s is not an image of another registry; to publish your own, use dockchain publish", errdefs.ErrBadRequest, name)
	case ref.Tag == "":
		return ref, fmt.Errorf("%w: share a tag, not a digest: %s", errdefs.ErrBadRequest, name)
	}
	return ref, nil
}

// queryTag resolves a tag in its registry. It returns errdefs.ErrNotOpen if the image requires a login.
func (s *Sharer) queryTag(ctx context.Context, ref upstream.Ref) (root image.Descriptor, err error) {
	if s.deps.Net == nil {
		return root, errdefs.ErrOffline
	}
	ref.Digest, err = s.deps.Puller.DigestToSign(ctx, ref)
	if errors.Is(err, errdefs.ErrUpstreamDenied) { // Docker Hub also denies access to unknown names
		return root, fmt.Errorf("%w, or does not exist: %v", errdefs.ErrNotOpen, err) //nolint:errorlint // a login would not help
	}
	if err != nil {
		return root, err
	}
	ref.Tag = ""
	switch _, err := s.deps.Client.CheckOpen(ctx, access.As(access.Guest), ref); {
	case upstream.IsAccessDenied(err):
		return root, errdefs.ErrNotOpen
	case err != nil:
		return root, fmt.Errorf("cannot check whether the image is public: %w", errdefs.UpstreamError(err))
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
func (b *imageDownload) selectImage(ctx context.Context, root image.Descriptor, req ShareRequest) (taggedImage, error) {
	t := taggedImage{root: root, platform: allPlatforms}
	one := root
	want := ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH}
	if req.Platform != "" {
		var err error
		if want, err = image.ParsePlatform(typed.Word(req.Platform)); err != nil {
			return t, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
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
