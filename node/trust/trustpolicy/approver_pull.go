package trustpolicy

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// CheckPull returns an Approver that applies the user's signature rules to a pull of target. The downloader calls it
// before fetching any layer. ok is false if no rule applies. It is also false if target is invalid; the downloader
// reports that error.
func (ap *Approver) CheckPull(who access.Requester, target string) (check transfers.Approver, ok bool) {
	u, own, err := ap.repositories(target)
	if err != nil || own || !ap.hasRuleFor(u) {
		return nil, false
	}
	u.client = &who
	return &pullApprover{ap, target, u}, true
}

// A pullApprover applies the user's signature rules to one image pull.
type pullApprover struct {
	approver *Approver
	target   string
	use      Use
}

// Approve returns an error if the user's signature rules refuse the image with manifest or index root.
func (p *pullApprover) Approve(ctx context.Context, root image.Descriptor) error {
	return p.approver.checkPull(ctx, p.target, p.use, root)
}

// hasRuleFor reports whether a rule matches u, or might because the policy cannot be read.
func (ap *Approver) hasRuleFor(u Use) bool {
	trust, _, _ := ap.file.read()
	return trust == nil || len(matchingRules(trust, u)) > 0
}

// checkPull returns an error if the user's signature rules refuse root, an image or an artifact attached to one.
// target is the reference that the client requested, and u describes its repository.
func (ap *Approver) checkPull(ctx context.Context, target string, u Use, root image.Descriptor) error {
	state, children := ap.state(), ap.childrenOf(root)
	attached, attachmentErr := ap.checkAttachment(ctx, u, root, tagOf(target))
	if !attached {
		if err := ap.checkSigned(ctx, target, u, root.Digest); err != nil {
			return cmp.Or(attachmentErr, err)
		}
		// A client that remembers a platform's manifest requests its layers next. For other registries, the mirror
		// finds that manifest.
		if u.Outside == "" {
			for _, m := range children {
				ap.recordApproved(u, m, state)
			}
		}
	}
	ap.recordApproved(u, root, state)
	ap.parents.add(root.Digest, children)
	return nil
}

// checkSigned returns an error unless image d, or an index that lists it, has the signatures that the rules require. u
// describes d's repository, and target names the image in the error.
func (ap *Approver) checkSigned(ctx context.Context, target string, u Use, d digest.Digest) error {
	u.Digest, u.Inside = d, ap.indexesWith(u, d)
	if err := ap.resolvePublisher(ctx, &u); err != nil {
		return err
	}
	reason, _ := ap.Evaluate(ctx, u)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !reason.OK {
		return Refusal(target, reason)
	}
	return nil
}

// CheckOpen returns an error if the user's signature rules forbid serving blob d from the repository name. A manifest
// is checked as an image, because some clients request manifests as blobs.
func (ap *Approver) CheckOpen(ctx context.Context, who access.Requester, name string, d digest.Digest) error {
	u, own, err := ap.repositories(name + "@" + d.String())
	if err != nil || own || !ap.hasRuleFor(u) {
		return nil //nolint:nilerr // the source reports an invalid name
	}
	u.client = &who
	root, ok := ap.document(u, d)
	if !ok {
		return ap.checkBlob(ctx, name, u, d)
	}
	return ap.checkPull(ctx, name+"@"+d.String(), u, root)
}

// document returns the descriptor of blob d if it is a manifest or an index.
func (ap *Approver) document(u Use, d digest.Digest) (root image.Descriptor, ok bool) {
	if u.Outside != "" {
		root, ok = ap.deps.ThirdParty.Find(u.Outside, d)
		return root, ok && (image.IsManifest(root.MediaType) || image.IsIndex(root.MediaType))
	}
	f, err := ap.deps.Blobs.Open(d)
	if err != nil {
		return root, false
	}
	defer f.Close()
	first := make([]byte, 1)
	if _, err := f.Read(first); err != nil || (first[0] != '{' && first[0] > ' ') {
		return root, false // not JSON, so avoid reading a whole layer
	}
	b, err := ap.deps.Content.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return root, false
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return root, false // a config
	}
	return image.Descriptor{MediaType: doc.MediaType, Digest: d, Size: int64(len(b))}, true
}

// CheckRelease returns a function that applies the user's signature rules to the release that target resolves to. It
// is called during verification, and before a fetch starts downloading. For an image of another registry, the rules
// for that registry's repository apply, not those for the author who shares it.
func (ap *Approver) CheckRelease(target string) fetch.Approve {
	return func(ctx context.Context, s fetch.Subject) (*ledger.Reason, error) {
		for _, name := range s.LocalNames {
			if reason := ap.checkLocalName(ctx, s, name); !reason.OK {
				return &reason, cmp.Or(context.Cause(ctx), Refusal(target, reason))
			}
		}
		if s.Author == ap.deps.Me.ID {
			return nil, nil
		}
		if s.Author == "" {
			return decide(ctx, ap, s.Repo, useOf(s))
		}
		u, _, err := ap.repositories(target)
		if err != nil {
			return nil, err
		}
		if name := string(s.Author) + "/" + s.Repo; !slices.Contains(u.Repositories, name) {
			u.Repositories = append(u.Repositories, name)
		}
		u.Digest, u.Publisher, u.Domains = s.Digest, s.Author, ap.domainNames(u.Repositories)
		return decide(ctx, ap, target, u)
	}
}

func decide(ctx context.Context, x *Approver, target string, u Use) (*ledger.Reason, error) {
	reason, ok := x.Evaluate(ctx, u)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !ok:
		return nil, nil
	case !reason.OK:
		return &reason, Refusal(target, reason)
	}
	return &reason, nil
}

// parentIndexes maps a platform manifest's digest to the approved multi-platform indexes that list it. Clients request
// the manifest after the index, and signatures on the index count for it.
type parentIndexes struct {
	mu         sync.Mutex
	byManifest *lru.LRU[digest.Digest, []digest.Digest] // the indexes that list each manifest, at most 8 each
}

const maxIndexedManifests = 50_000

// add records that index lists manifests.
func (i *parentIndexes) add(index digest.Digest, manifests []image.Descriptor) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, m := range manifests {
		if in, _ := i.byManifest.Get(m.Digest); !slices.Contains(in, index) {
			i.byManifest.Set(m.Digest, append(in[max(0, len(in)-7):], index))
		}
	}
}

func (i *parentIndexes) containing(d digest.Digest) []digest.Digest {
	i.mu.Lock()
	defer i.mu.Unlock()
	in, _ := i.byManifest.Get(d)
	return slices.Clone(in)
}

// indexesWith returns the known indexes that contain manifest d: recently approved, pulled from the same repository,
// or seeded.
func (ap *Approver) indexesWith(u Use, d digest.Digest) []digest.Digest {
	all := ap.parents.containing(d)
	if u.Outside != "" {
		all = append(all, ap.deps.ThirdParty.IndexesWith(u.Outside, d)...)
	}
	for _, ih := range ap.deps.Inventory.WithBlob(d) {
		held, ok := ap.deps.Inventory.Get(ih)
		if !ok {
			continue
		}
		for _, in := range append(ap.deps.Inventory.ParentIndexes(ih), held.Map.Image.Digest) {
			if ap.indexContains(in, d) {
				all = append(all, in)
			}
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(in digest.Digest) bool { return in == d })
}

// indexContains reports whether index lists d as a manifest. Containing the blob is not enough: a layer can hold a
// manifest's bytes, and signing the image does not approve that manifest.
func (ap *Approver) indexContains(index, d digest.Digest) bool {
	doc, ok := ap.storedDocument(image.Descriptor{Digest: index})
	return ok && containsDigest(doc.Manifests, d)
}

// childrenOf returns the manifests that root lists, if it is a stored index.
func (ap *Approver) childrenOf(root image.Descriptor) []image.Descriptor {
	if image.IsIndex(root.MediaType) {
		if doc, ok := ap.storedDocument(root); ok {
			return doc.Manifests
		}
	}
	return nil
}

// storedDocument returns a manifest or an index, if it is stored and valid. d needs no media type.
func (ap *Approver) storedDocument(d image.Descriptor) (*image.Document, bool) {
	b, err := ap.deps.Content.ReadBlob(d.Digest, image.MaxManifest)
	if err != nil {
		return nil, false
	}
	doc, err := image.Parse(d.MediaType, b)
	return doc, err == nil
}

func containsDigest(all []image.Descriptor, d digest.Digest) bool {
	return slices.ContainsFunc(all, func(one image.Descriptor) bool { return one.Digest == d })
}
