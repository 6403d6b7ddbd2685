package trustpolicy

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// CheckPull returns the check for a pull of target, which the source runs before it downloads any layer. ok is false
// if no rule applies, or if target is invalid, which the source reports.
func (approver *Approver) CheckPull(target string) (check transfers.Approver, ok bool) {
	u, own, err := approver.repositories(target)
	if err != nil || own || !approver.hasRuleFor(u) {
		return nil, false
	}
	return &pullApprover{approver, target, u}, true
}

// A pullApprover applies the rules to one pull.
type pullApprover struct {
	approver *Approver
	target   string
	use      Use
}

// Approve implements transfers.Approver.
func (p *pullApprover) Approve(ctx context.Context, root image.Descriptor) error {
	return p.approver.checkPull(ctx, p.target, p.use, root)
}

// hasRuleFor tells whether a rule is for an image, or could be.
func (approver *Approver) hasRuleFor(u Use) bool {
	trust, _, _ := approver.file.read()
	return trust == nil || len(matchingRules(trust, u)) > 0
}

// checkPull is the refusal of an image, or nil.
func (approver *Approver) checkPull(ctx context.Context, target string, u Use, root image.Descriptor) error {
	changes, news := approver.generations()
	_, tag, _ := strings.Cut(target[strings.LastIndexByte(target, '/')+1:], ":")
	if approver.isAttachment(root, tag) {
		approver.recordApproved(u, root, changes, news)
		return nil
	}
	u.Digest = root.Digest
	u.Inside = approver.indexesWith(u, root.Digest)
	if err := approver.resolvePublisher(ctx, &u); err != nil {
		return err
	}
	reason, _ := approver.Evaluate(ctx, u)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !reason.OK {
		return Refusal(target, reason)
	}
	approver.recordApproved(u, root, changes, news)
	if image.IsIndex(root.MediaType) {
		approver.parents.add(approver, root)
	}
	return nil
}

// CheckOpen is the refusal of a blob, or nil: of what is in refused images, and of documents,
// for some clients ask so for manifests.
func (approver *Approver) CheckOpen(ctx context.Context, name string, d digest.Digest) error {
	u, own, err := approver.repositories(name + "@" + d.String())
	if err != nil || own || !approver.hasRuleFor(u) {
		return nil //nolint:nilerr // whoever opens it tells
	}
	root, ok := approver.document(u, d)
	if !ok {
		return approver.checkBlob(ctx, name, u, d)
	}
	return approver.checkPull(ctx, name+"@"+d.String(), u, root)
}

// document tells a manifest or an index from other blobs.
func (approver *Approver) document(u Use, d digest.Digest) (root image.Descriptor, ok bool) {
	if u.Outside != "" {
		root, ok = approver.deps.ThirdParty.Granted(u.Outside, d)
		return root, ok && (image.IsManifest(root.MediaType) || image.IsIndex(root.MediaType))
	}
	f, err := approver.deps.Blobs.Open(d)
	if err != nil {
		return root, false
	}
	defer f.Close()
	first := make([]byte, 1)
	if _, err := f.Read(first); err != nil || first[0] != '{' && first[0] > ' ' {
		return root, false // a layer: most are not read for this
	}
	b, err := approver.deps.Seeder.ReadBlob(d, image.MaxManifest)
	if err != nil {
		return root, false
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return root, false // a config
	}
	return image.Descriptor{MediaType: doc.MediaType, Digest: d, Size: int64(len(b))}, true
}

// CheckRelease says whether a release may be used that a target means: for fetches, before its
// content comes, and for verify. The reason is for the verdict. An image of another registry,
// whoever shares it, has no author, and the rules for its repository there hold.
func (approver *Approver) CheckRelease(target string) images.Approve {
	return func(ctx context.Context, author ledger.AuthorID, repo string, d digest.Digest, inside ...digest.Digest) (*ledger.Reason, error) {
		if author == approver.deps.Me.ID {
			return nil, nil
		}
		if author == "" {
			u := Use{Repositories: []string{repo}, Outside: repo, Digest: d, Inside: inside}
			return decide(ctx, approver, repo, u)
		}
		u, _, err := approver.repositories(target)
		if err != nil {
			return nil, err
		}
		if name := string(author) + "/" + repo; !slices.Contains(u.Repositories, name) {
			u.Repositories = append(u.Repositories, name)
		}
		u.Digest, u.Publisher, u.Domains = d, author, approver.domainNames(u.Repositories)
		return decide(ctx, approver, target, u)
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

// parentIndexes remembers which indexes were let through, for clients ask for what is in them next.
type parentIndexes struct {
	mu         sync.Mutex
	byManifest map[digest.Digest][]digest.Digest // by what is in them
}

const maxIndexedManifests = 50_000

// add reads what is in an index.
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
	if i.byManifest == nil || len(i.byManifest) > maxIndexedManifests {
		i.byManifest = map[digest.Digest][]digest.Digest{}
	}
	for _, m := range doc.Manifests {
		if in := i.byManifest[m.Digest]; !slices.Contains(in, root.Digest) {
			i.byManifest[m.Digest] = append(in[max(0, len(in)-7):], root.Digest)
		}
	}
}

func (i *parentIndexes) containing(d digest.Digest) []digest.Digest {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.byManifest[d])
}

// indexesWith are the indexes that have a manifest in them, and came by the same name or are
// held.
func (approver *Approver) indexesWith(u Use, d digest.Digest) []digest.Digest {
	all := approver.parents.containing(d)
	if u.Outside != "" {
		all = append(all, approver.deps.ThirdParty.IndexesWith(u.Outside, d)...)
	}
	for _, ih := range approver.deps.Seeder.Inventory.WithBlob(d) {
		held, ok := approver.deps.Seeder.Inventory.Get(ih)
		if !ok {
			continue
		}
		for _, in := range append(approver.deps.Seeder.Inventory.ParentIndexes(ih), held.Map.Image.Digest) {
			if approver.indexContains(in, d) {
				all = append(all, in)
			}
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(in digest.Digest) bool { return in == d })
}

// indexContains tells whether a document is an index that names another one: a layer may have the
// bytes of a manifest, and nobody signs that with it.
func (approver *Approver) indexContains(index, d digest.Digest) bool {
	b, err := approver.deps.Seeder.ReadBlob(index, image.MaxManifest)
	if err != nil {
		return false
	}
	doc, err := image.Parse("", b)
	return err == nil && slices.ContainsFunc(doc.Manifests, func(m image.Descriptor) bool { return m.Digest == d })
}
