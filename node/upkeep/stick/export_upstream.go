package stick

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// gatherUpstream downloads one platform of another registry's image, with all that is attached to it. name is
// the full form of t.Name.
func (e *export) gatherUpstream(ctx context.Context, name string, t api.StickTarget) (Image, error) {
	ref, tag, err := parseUpstream(name, t.Name)
	if err != nil {
		return Image{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	img := Image{Repo: ref.Name(), Tag: tag}
	if ref.Digest != "" {
		img.Tag, img.Label = "", tag
	}
	if tag != "" {
		e.claims.add(img.tagName(), ref.Digest)
	}
	img.Checked = e.deps.Clock.Now().UTC()
	got, err := e.resolve(ctx, ref)
	if err != nil {
		return Image{}, err
	}
	if !got.Stale.IsZero() {
		img.Checked = got.Stale.UTC()
		e.warn("%s: %s", ref, got.Old())
	}
	img.Root = plain(got.Root)
	if err := e.deps.Pulls.Download(ctx, ref, img.Root.Digest, t.Platform, pull.Options{Progress: e.report}); err != nil {
		return img, err
	}
	if err := e.addPlatform(ctx, &img, t.Platform); err != nil {
		return img, err
	}
	if err := e.addAttachments(ctx, &img); err != nil {
		return img, fmt.Errorf("fetching its signatures: %w", err)
	}
	e.markAudience(ctx, &img)
	return img, nil
}

// markAudience records who may read img, so that the site gives it to nobody whom this node would refuse.
func (e *export) markAudience(ctx context.Context, img *Image) {
	e.deps.Puller.RecheckBlobs(ctx, pulled.Digests(blobsOf([]Image{*img}))) // the site that imports img will not check it
	isClosedTo := func(isAllowed func(access.Origin) bool) bool {
		return slices.ContainsFunc(img.Blobs, func(b Blob) bool {
			return !slices.ContainsFunc(e.deps.Origins.Of(b.Digest), isAllowed) && !e.deps.Gates.IsPublic(ctx, b.Digest)
		})
	}
	served := access.As(access.Served)
	servesOutsiders := func(o access.Origin) bool { return access.Decide(served, img.ref().Repository(), o) == access.Allow }
	img.Private = isClosedTo(func(o access.Origin) bool { return !o.NeedsLogin() })
	if img.Private || !isClosedTo(servesOutsiders) {
		return
	}
	documents := append([]image.Descriptor{img.Root}, e.deps.Pulled.ListedBy(img.Root)...)
	for _, a := range img.Attachments {
		documents = append(documents, a.Root)
	}
	e.deps.Puller.Prove(ctx, served, img.ref(), documents)
	img.Unproved = isClosedTo(servesOutsiders)
	if img.Unproved {
		e.warn("%s may be private, because its registry has not confirmed it. Only the site's clients and members get it", img.name())
	}
}

// parseUpstream returns the canonical form of another registry's image, and its tag. If the user has typed
// NAME:TAG@DIGEST, ref has only the digest.
func parseUpstream(name, typed string) (ref upstream.Ref, tag string, err error) {
	if ref, err = upstream.ParseRef(name); err != nil {
		return ref, "", err
	}
	if canonical, err := upstream.ParseRef(ref.Repository()); err == nil { // registry:443 is no host without its port
		ref.Host, ref.Repo = canonical.Host, canonical.Repo
	}
	if ref.Digest != "" {
		typed, _, _ = strings.Cut(typed, "@")
		if _, tag, _ = strings.Cut(path.Base(typed), ":"); tag != "" {
			_, err = upstream.ParseRef(ref.Name() + ":" + tag)
		}
		return ref, tag, err
	}
	ref.Tag = cmp.Or(ref.Tag, image.DefaultTag)
	return ref, ref.Tag, nil
}

func plain(d image.Descriptor) image.Descriptor {
	return image.Descriptor{MediaType: d.MediaType, Digest: d.Digest, Size: d.Size}
}

// resolve returns the manifest or index ref, which is then stored.
func (e *export) resolve(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	req := transfers.PullRequest{Target: ref.String(), Client: transfers.SelfClient, Peek: true}
	got, err := e.deps.Pulls.Pull(ctx, req, pull.Options{Requester: local, SkipRules: pull.StoreOnly})
	if err == nil {
		e.lease.AddImage(got.Root.Digest)
	}
	return got, err
}

// addPlatform lists the blobs of a downloaded platform, and of the entries that name no platform and so suit all.
// containerd and Docker also read the other platforms' manifests and BuildKit's attestations, so it adds those that are
// here.
func (e *export) addPlatform(ctx context.Context, img *Image, platform string) error {
	if !image.IsIndex(img.Root.MediaType) {
		return e.addManifest(ctx, img, img.Root)
	}
	p, err := image.ParsePlatform(cmp.Or(platform, ownPlatform))
	if err != nil {
		return err
	}
	manifest, err := image.Select(ctx, img.Root, p, e.deps.Content.ReadDocument)
	if err != nil && !errors.Is(err, image.ErrPlatformless) {
		return err
	}
	entries := e.deps.Pulled.ListedBy(img.Root)
	if !slices.ContainsFunc(entries, func(m image.Descriptor) bool { return m.Digest == manifest.Digest }) {
		return e.addManifest(ctx, img, img.Root) // artifacts and nested indexes were downloaded whole
	}
	img.addBlobs(image.Blob{Descriptor: img.Root})
	if err := e.addManifest(ctx, img, manifest); err != nil {
		return err
	}
	for _, m := range entries {
		suitsAll := m.Platform == nil && image.IsManifest(m.MediaType) && !image.IsAttestation(m)
		if suitsAll || m.Annotations["vnd.docker.reference.digest"] == manifest.Digest.String() {
			if err := e.download(ctx, img, m); err != nil {
				return fmt.Errorf("fetching its attestation or artifact %s: %w", m.Digest, err)
			}
		}
		parts := e.deps.Pulled.ListedBy(m)
		for _, d := range append([]image.Descriptor{m}, parts...) {
			if isMetadata(d) && e.deps.Puller.IsStored(d) && e.deps.Puller.MayRead(ctx, local, img.ref(), d.Digest) {
				img.addBlobs(image.Blob{Descriptor: d})
			}
		}
	}
	return nil
}

func (e *export) addManifest(ctx context.Context, img *Image, manifest image.Descriptor) error {
	walked, err := image.Walk(ctx, manifest, e.deps.Content.ReadDocument)
	if err == nil {
		img.addBlobs(walked.Blobs...)
	}
	return err
}

// download fetches a manifest of img's repository with its blobs, and lists them.
func (e *export) download(ctx context.Context, img *Image, d image.Descriptor) error {
	e.lease.AddImage(d.Digest)
	if _, err := e.deps.Sharer.FetchUpstream(ctx, img.ref(), d.Digest, api.FetchRequest{}, fetch.ApproveAll, e.report); err != nil {
		return err
	}
	return e.addManifest(ctx, img, d)
}
