package stick

import (
	"context"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// besideEndings are the endings of the tags that carry an image's attachments: the list of its referrers, and cosign's.
var besideEndings = []string{"", ".sig", ".att", ".sbom"}

// gather fetches a target with its attachments. The first image of the result is the target.
func (e *export) gather(ctx context.Context, t api.StickTarget) (all []Image, err error) {
	if name := e.deps.Pinner.NormalizeName(t.Name); e.deps.Puller.IsThirdParty(name) {
		all = make([]Image, 1)
		all[0], err = e.gatherUpstream(ctx, name, t)
	} else {
		all, err = e.gatherRelease(ctx, t.Name)
	}
	if err != nil {
		return nil, err
	}
	_, platforms := e.platformsOf(ctx, all[0])
	all[0].Artifact = platforms == nil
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
	if t.Ref.Digest != "" || t.Magnet != nil {
		first.Label = first.Tag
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
			if _, isRevoked := errors.AsType[*api.RejectedError](err); isRevoked {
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
	got, err := e.deps.Pulls.Fetch(ctx, api.FetchRequest{Target: name, Timeout: e.timeout}, opts)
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
		return img, nil, fmt.Errorf("%w: name a release by its author and tag, or an image by its registry", api.ErrBadRequest)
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
