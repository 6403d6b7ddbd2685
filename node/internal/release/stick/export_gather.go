package stick

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/release/documents"
	"github.com/dockchains/dockchain/node/internal/release/fetch"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// besideEndings are the endings of the tags that carry an image's attachments: the list of its referrers, and cosign's.
var besideEndings = []string{"", ".sig", ".att", ".sbom"}

// gather fetches a target with its attachments. The first image of the result is the target.
func (e *export) gather(ctx context.Context, t Target) (all []Image, err error) {
	if name := e.deps.Pinner.NormalizeName(t.Name); e.deps.Puller.IsThirdParty(name) {
		all = make([]Image, 1)
		all[0], err = e.gatherUpstream(ctx, name, t)
	} else {
		all, err = e.gatherRelease(ctx, t.Name)
	}
	if err != nil {
		return nil, err
	}
	for _, signer := range e.deps.TrustedSigners() {
		for _, subject := range e.subjectsOf(ctx, all[0]) {
			if said, _ := e.deps.Store.About(subject.Digest.String(), signer); len(said) > 0 {
				e.addLog(ctx, signer)
			}
		}
	}
	return all, nil
}

// subjectsOf returns the manifests of img to which something may be attached.
func (s *Service) subjectsOf(ctx context.Context, img Image) []image.Descriptor {
	if !image.IsIndex(img.Root.MediaType) {
		return []image.Descriptor{img.Root}
	}
	manifests, _ := s.platformsOf(ctx, img)
	return append([]image.Descriptor{img.Root}, manifests...)
}

// gatherRelease fetches a release, and those that carry its attachments. Its author's log travels even if that fails.
func (e *export) gatherRelease(ctx context.Context, name string) ([]Image, error) {
	t, err := e.deps.Catalog.ParseTarget(name)
	if err != nil {
		return nil, err
	}
	e.addLog(ctx, t.Author)
	first, manifests, err := e.fetchRelease(ctx, name, pull.Options{})
	if err != nil {
		return nil, err
	}
	all, isSeen := []Image{first}, map[digest.Digest]bool{}
	for len(manifests) > 0 && len(all) < maxAttachments {
		subject := manifests[0]
		manifests = manifests[1:]
		if isSeen[subject] {
			continue
		}
		isSeen[subject] = true
		for _, ending := range besideEndings {
			beside := Image{Author: first.Author, Repo: first.Repo, Tag: image.ReferrersTag(subject) + ending}
			if isReleased, err := e.deps.Catalog.IsReleased(ctx, beside.name()); !isReleased || err != nil {
				continue
			}
			img, more, err := e.fetchRelease(ctx, beside.name(), pull.Options{SkipRules: pull.StoreOnly})
			if _, isRevoked := errors.AsType[*errdefs.RejectedError](err); isRevoked {
				continue
			}
			if err != nil {
				return nil, fmt.Errorf("fetching its signatures: %w", err)
			}
			all, manifests = append(all, img), append(manifests, more...)
		}
	}
	return all, nil
}

// fetchRelease fetches all platforms of a release, and returns it with the digests of its manifests.
func (e *export) fetchRelease(ctx context.Context, name string, opts pull.Options) (img Image, manifests []digest.Digest, _ error) {
	opts.Progress = e.report
	got, err := e.deps.Pulls.Fetch(ctx, fetch.FetchRequest{Target: name, Timeout: e.timeout}, opts)
	if err != nil {
		return img, nil, err
	}
	link, err := metainfo.ParseMagnet(got.Magnet)
	if err != nil {
		return img, nil, err
	}
	held, isHeld := e.deps.Inventory.Complete(link.Infohash)
	ref, err := image.ParseRef(got.Author + "/" + link.Name)
	if !isHeld || err != nil {
		return img, nil, fmt.Errorf("%w: name a release by its author and tag, or an image by its registry", errdefs.ErrBadRequest)
	}
	root := held.Record.Root
	e.lease.AddImage(root.Digest)
	img = Image{Author: ledger.AuthorID(got.Author), Repo: ref.Repo, Tag: ref.Tag, Root: root}
	e.addLog(ctx, img.Author)
	for _, move := range got.Moved {
		e.addLog(ctx, ledger.AuthorID(move.To))
	}
	walked, err := image.Walk(ctx, root, e.deps.Content.ReadDocument)
	if err != nil {
		return img, nil, err
	}
	img.addBlobs(walked.Blobs...)
	for _, b := range walked.Blobs {
		if b.Role == image.RoleIndex || b.Role == image.RoleManifest {
			manifests = append(manifests, b.Digest)
		}
	}
	for _, kind := range []*documents.Kind{documents.ReadmeKind, documents.IndexesKind} {
		signed, err := e.deps.Documents.Of(kind, img.Author, root.Digest)
		if err == nil && signed != nil {
			e.lease.Add(signed.Document.Digest)
			if _, err = e.deps.Documents.Get(ctx, *signed, link.Infohash.String()); err == nil {
				img.addBlobs(image.Blob{Descriptor: image.Descriptor{Digest: signed.Document.Digest, Size: signed.Document.Size}})
			}
		}
		if err != nil { // the image works without them
			e.warn("%s travels without its README or layer indexes: %v", got.Ref, err)
		}
	}
	return img, manifests, nil
}

// gatherUpstream downloads one platform of another registry's image, with all that is attached to it. name is
// the full form of t.Name.
func (e *export) gatherUpstream(ctx context.Context, name string, t Target) (Image, error) {
	ref, tag, err := parseUpstream(name, t.Name)
	if err != nil {
		return Image{}, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	checked := e.deps.Clock.Now().UTC()
	got, err := e.resolve(ctx, ref)
	if err != nil {
		return Image{}, err
	}
	if !got.Stale.IsZero() {
		checked = got.Stale.UTC()
		e.warn("%s: %s", ref, got.Old())
	}
	img := Image{Repo: ref.Name(), Tag: tag, Root: plain(got.Root), Checked: checked}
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

// parseUpstream returns the canonical form of another registry's image, and its tag inside the site. If the user has
// typed NAME:TAG@DIGEST, the image is fetched by its digest, and keeps that tag.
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

// addPlatform lists the blobs of a downloaded platform. containerd and Docker also read the other platforms' manifests
// and BuildKit's attestations, so it adds those that are here.
func (e *export) addPlatform(ctx context.Context, img *Image, platform string) error {
	manifest := img.Root
	if image.IsIndex(img.Root.MediaType) {
		p, err := image.ParsePlatform(cmp.Or(platform, ownPlatform))
		if err == nil {
			manifest, err = image.Select(ctx, img.Root, p, e.deps.Content.ReadDocument)
		}
		if err != nil {
			return err
		}
		img.addBlobs(image.Blob{Descriptor: img.Root})
	}
	if err := e.addManifest(ctx, img, manifest); err != nil || manifest.Digest == img.Root.Digest {
		return err
	}
	for _, m := range e.deps.Pulled.ListedBy(img.Root) {
		if m.Annotations["vnd.docker.reference.digest"] == manifest.Digest.String() {
			if err := e.download(ctx, img, m); err != nil {
				return fmt.Errorf("fetching its attestations: %w", err)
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
	if _, err := e.deps.Sharer.FetchUpstream(ctx, img.ref(), d.Digest, fetch.FetchRequest{}, fetch.ApproveAll, e.report); err != nil {
		return err
	}
	return e.addManifest(ctx, img, d)
}

// addAttachments downloads and lists the referrers and cosign's tags of img, and those of its attachments.
func (e *export) addAttachments(ctx context.Context, img *Image) error {
	subjects := e.subjectsOf(ctx, *img)
	for i := 0; i < len(subjects); i++ {
		found, err := e.attachmentsOf(ctx, img.ref(), subjects[i].Digest)
		if err != nil {
			return err
		}
		for _, a := range found {
			if !image.IsManifest(a.Root.MediaType) || slices.ContainsFunc(img.Attachments, a.equals) {
				continue
			}
			if len(img.Attachments) == maxAttachments {
				return fmt.Errorf("%w: it has more than %d", image.ErrTooLarge, maxAttachments)
			}
			if err := e.download(ctx, img, a.Root); isAbsent(err) { // a list may name deleted manifests
				continue
			} else if err != nil {
				return err
			}
			img.Attachments = append(img.Attachments, a)
			if a.Tag == "" {
				subjects = append(subjects, a.Root)
			}
		}
	}
	return nil
}

func (a Attachment) equals(b Attachment) bool {
	return a.Tag == b.Tag && a.Root.Digest == b.Root.Digest
}

// attachmentsOf asks a repository what is attached to one manifest.
func (e *export) attachmentsOf(ctx context.Context, ref upstream.Ref, subject digest.Digest) (found []Attachment, _ error) {
	list, err := e.deps.Puller.Referrers(ctx, local, mirror.ReferrersRequest{Name: ref.Name(), Subject: subject, Peek: true})
	if err != nil && !isAbsent(err) {
		return nil, err
	}
	hasAPI, referrers := err == nil, list.Manifests
	for _, ending := range besideEndings {
		if ending == "" && hasAPI {
			continue
		}
		ref.Tag = image.ReferrersTag(subject) + ending
		got, err := e.resolve(ctx, ref)
		switch {
		case isAbsent(err):
		case err != nil:
			return nil, err
		case ending == "":
			referrers = e.deps.Pulled.ListedBy(got.Root)
		default:
			found = append(found, Attachment{Root: plain(got.Root), Tag: ref.Tag})
		}
	}
	for _, d := range referrers {
		found = append(found, Attachment{Root: plain(d)})
	}
	return found, nil
}

// isAbsent reports whether a registry lacks what was asked for. Some answer that with a refusal.
func isAbsent(err error) bool {
	return errdefs.IsNotFound(err) || errors.Is(err, upstream.ErrNotFound) || errors.Is(err, upstream.ErrDenied)
}
