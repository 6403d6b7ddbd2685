package trustpolicy

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// CheckPull returns an Approver that applies the user's signature rules to a pull of target. The downloader calls it
// before fetching any layer. ok is false if no rule applies. It is also false if target is invalid; the downloader
// reports that error.
func (ap *Approver) CheckPull(target string) (check transfers.Approver, ok bool) {
	u, own, err := ap.repositories(target)
	if err != nil || own || !ap.hasRuleFor(u) {
		return nil, false
	}
	return &pullApprover{ap, target, u}, true
}

// A pullApprover applies the rules to one pull.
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

// checkPull returns an error if the rules refuse the image root.
func (ap *Approver) checkPull(ctx context.Context, target string, u Use, root image.Descriptor) error {
	state := ap.state()
	_, tag, _ := strings.Cut(target[strings.LastIndexByte(target, '/')+1:], ":")
	if ap.isAttachment(root, tag) {
		ap.recordApproved(u, root, state)
		return nil
	}
	u.Digest = root.Digest
	u.Inside = ap.indexesWith(u, root.Digest)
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
	ap.recordApproved(u, root, state)
	if image.IsIndex(root.MediaType) {
		ap.parents.add(ap, root)
	}
	return nil
}

// CheckOpen returns an error if the rules refuse blob d. A manifest is checked as an image, because some clients
// request manifests as blobs.
func (ap *Approver) CheckOpen(ctx context.Context, name string, d digest.Digest) error {
	u, own, err := ap.repositories(name + "@" + d.String())
	if err != nil || own || !ap.hasRuleFor(u) {
		return nil //nolint:nilerr // the source reports an invalid name
	}
	root, ok := ap.document(u, d)
	if !ok {
		return ap.checkBlob(ctx, name, u, d)
	}
	return ap.checkPull(ctx, name+"@"+d.String(), u, root)
}

// document returns the descriptor of blob d if it is a manifest or an index.
func (ap *Approver) document(u Use, d digest.Digest) (root image.Descriptor, ok bool) {
	if u.Outside != "" {
		root, ok = ap.deps.ThirdParty.Granted(u.Outside, d)
		return root, ok && (image.IsManifest(root.MediaType) || image.IsIndex(root.MediaType))
	}
	f, err := ap.deps.Blobs.Open(d)
	if err != nil {
		return root, false
	}
	defer f.Close()
	first := make([]byte, 1)
	if _, err := f.Read(first); err != nil || first[0] != '{' && first[0] > ' ' {
		return root, false // not JSON, so avoid reading a whole layer
	}
	b, err := ap.deps.Seeder.ReadBlob(d, image.MaxManifest)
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
func (ap *Approver) CheckRelease(target string) images.Approve {
	return func(ctx context.Context, author ledger.AuthorID, repo string, d digest.Digest, inside ...digest.Digest) (*ledger.Reason, error) {
		if author == ap.deps.Me.ID {
			return nil, nil
		}
		if author == "" {
			u := Use{Repositories: []string{repo}, Outside: repo, Digest: d, Inside: inside}
			return decide(ctx, ap, repo, u)
		}
		u, _, err := ap.repositories(target)
		if err != nil {
			return nil, err
		}
		if name := string(author) + "/" + repo; !slices.Contains(u.Repositories, name) {
			u.Repositories = append(u.Repositories, name)
		}
		u.Digest, u.Publisher, u.Domains = d, author, ap.domainNames(u.Repositories)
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
	byManifest *cache.LRU[digest.Digest, []digest.Digest] // the indexes that list each manifest, at most 8 each
}

const maxIndexedManifests = 50_000

// add records the manifests of the index root.
func (i *parentIndexes) add(x *Approver, root image.Descriptor) {
	b, err := x.deps.Seeder.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil {
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, m := range doc.Manifests {
		if in, _ := i.byManifest.Get(m.Digest); !slices.Contains(in, root.Digest) {
			i.byManifest.Set(m.Digest, append(in[max(0, len(in)-7):], root.Digest))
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
	for _, ih := range ap.deps.Seeder.Inventory.WithBlob(d) {
		held, ok := ap.deps.Seeder.Inventory.Get(ih)
		if !ok {
			continue
		}
		for _, in := range append(ap.deps.Seeder.Inventory.ParentIndexes(ih), held.Map.Image.Digest) {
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
	b, err := ap.deps.Seeder.ReadBlob(index, image.MaxManifest)
	if err != nil {
		return false
	}
	doc, err := image.Parse("", b)
	return err == nil && slices.ContainsFunc(doc.Manifests, func(m image.Descriptor) bool { return m.Digest == d })
}
