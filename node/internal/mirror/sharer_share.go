package mirror

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/typed"
)

// ShareRequest asks to share an image of another registry.
type ShareRequest struct {
	Name   string `json:"name"`             // HOST/REPO[:TAG], or a name as in Docker: postgres:17
	Follow bool   `json:"follow,omitempty"` // also shares later images of the tag
	// Platform is the only platform to share, os/arch[/variant]. "": that of the node's machine.
	Platform     string `json:"platform,omitempty"`
	AllPlatforms bool   `json:"all_platforms,omitempty"` // shares all platforms
	// FromPrivate shares all layers, also those known only from another, private network.
	FromPrivate bool `json:"from_private,omitempty"`
	// PrivateLayers allows only these such layers: their digests, separated by commas.
	PrivateLayers string `json:"private_layers,omitempty"`
	authorlog.Way
}

// Shared is an image of another registry that this node shares.
type Shared struct {
	Name     string    `json:"name"`               // HOST/REPO:TAG
	Digest   string    `json:"digest"`             // the image that the tag was
	Platform string    `json:"platform,omitempty"` // the platform that is shared; "": all of them
	Since    time.Time `json:"since"`              // the day since which your author says so
	Magnet   string    `json:"magnet"`
	Size     int64     `json:"size"`
	Entry    uint64    `json:"entry"` // entry in your author's log
	Follow   bool      `json:"follow,omitempty"`
	Came
	State
}

// Came is what came of asking for an image to be shared.
type Came struct {
	Existed bool `json:"existed,omitempty"` // the log already said so
	// Foreign is the number of layers left out, because their maker allows nobody else to distribute
	// them.
	Foreign  int    `json:"foreign,omitempty"`
	Proposal string `json:"proposal,omitempty"` // made for others to sign, instead of an entry
}

// State is how the sharing goes on.
type State struct {
	Given   bool      `json:"given"`            // others can get it from this node now
	Checked time.Time `json:"checked,omitzero"` // when the registry last said what a followed tag is
	Failed  string    `json:"failed,omitempty"` // why the present image of a followed tag is not shared
}

// oldDigestTTL is how long what a tag was is given after it moved.
const oldDigestTTL = 30 * 24 * time.Hour

// Share brings an image, says in this author's log what its tag is today, and gives it to
// everybody from then on. When it returns without error that is durable.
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

// share does so while nobody else changes what is shared under the name.
func (s *Sharer) share(ctx context.Context, ref upstream.Ref, req ShareRequest, report func(transfers.Progress)) (Shared, error) {
	defer s.deps.Blobs.Lease()() // what comes stays until it is held
	report(transfers.Progress{Step: "find", Item: ref.String()})
	root, err := s.queryTag(ctx, ref)
	if err != nil {
		return Shared{}, fmt.Errorf("asking for %s: %w", ref, err)
	}
	if err := s.deps.Grants.checkBlocked(ref.Name(), root.Digest); err != nil {
		return Shared{}, err
	}
	b := imageDownload{sharer: s, ref: ref, report: report}
	t, err := b.selectImage(ctx, root, req)
	if err != nil {
		return Shared{}, err
	}
	if err := b.downloadAll(ctx, t.img); err != nil {
		return Shared{}, fmt.Errorf("fetching %s: %w", ref, errdefs.SpaceError(err))
	}
	if err := image.CheckLayers(ctx, t.img.Root, s.deps.Seeder.ReadDocument); err != nil {
		return Shared{}, err
	}
	u, ok := s.deps.Upstream.(visibilityUpstream)
	isWorldwide := ok && !u.IsInner(ctx, ref) // so its layers are known from there
	if !isWorldwide {
		if err := s.deps.Seeder.CheckLeak(ctx, t.img.Root.Digest, req.FromPrivate, req.PrivateLayers); err != nil {
			return Shared{}, err
		}
	}
	return s.publish(ctx, b, t, req)
}

// parseTag reads the name of a tag in another registry.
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

// queryTag asks the registry what a tag is, and whether it gives that to anybody.
func (s *Sharer) queryTag(ctx context.Context, ref upstream.Ref) (root image.Descriptor, err error) {
	if s.deps.Net == nil {
		return root, errdefs.ErrOffline
	}
	ref.Digest, err = s.deps.Puller.DigestOf(ctx, ref)
	if errors.Is(err, errdefs.ErrUpstreamDenied) { // Docker Hub says the same of names that it does not know
		return root, fmt.Errorf("%w, or does not exist: %v", errdefs.ErrNotOpen, err) //nolint:errorlint // a login would not help
	}
	if err != nil {
		return root, err
	}
	ref.Tag = ""
	registry, ok := s.deps.Upstream.(visibilitySource)
	if !ok {
		return root, errdefs.ErrOffline
	}
	open, err := registry.IsOpen(ctx, ref)
	if err != nil {
		return root, fmt.Errorf("cannot check whether the image is public: %w", errdefs.UpstreamError(err))
	}
	if !open {
		return root, errdefs.ErrNotOpen
	}
	return s.deps.Puller.Document(ctx, ref)
}

// updateRecord replaces the record of a name. What the tag was before is given for a while yet.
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

// selectImage finds out what is to be shared of what a tag is, and reads its documents.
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
		if one, err = image.Select(ctx, root, want, b.read); err != nil {
			return t, err
		}
		if one.Digest != root.Digest && b.sharer.deps.Seeder.CheckIndexContains(root.Digest, one.Digest) != nil { // it is in an index in the index
			one, t.platform = root, allPlatforms
		}
	}
	var err error
	if t.img, err = image.Walk(ctx, one, b.read); err != nil {
		return t, fmt.Errorf("reading the image: %w", err)
	}
	return t, nil
}
