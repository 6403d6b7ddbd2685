package publish

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// TagRevocation returns why the latest release of tag in the repository name, such as "me/app", is revoked. It returns
// "" if that release is valid, or is not of the image root.
func (p *Publisher) TagRevocation(ctx context.Context, name, tag string, root digest.Digest) (string, error) {
	ref, err := p.ownRef(name + ":" + tag)
	if err != nil {
		return "", nil //nolint:nilerr // the registry accepts names that no release can have
	}
	all, err := p.deps.Catalog.Releases(ctx, authorlog.Target{Author: p.deps.Me.ID, Ref: ref})
	if len(all) == 0 || all[0].Digest != root {
		return "", err
	}
	return all[0].Revoked, err
}

// Revocation returns why the releases of the repository name that have the manifest d are revoked. These are the
// releases of d, and of the indexes that list it. It returns "" if there is no such release, or if one is valid and d
// itself is not revoked.
func (p *Publisher) Revocation(ctx context.Context, name string, d digest.Digest) (string, error) {
	ref, err := p.ownRef(name)
	if err != nil {
		return "", nil //nolint:nilerr // the registry accepts names that no release can have
	}
	own, isValid, err := p.revocationsOf(ctx, ref.Repo, d)
	if isValid || err != nil {
		return "", err
	}
	parents, err := p.indexesWith(ctx, ref.Repo, d)
	if err != nil {
		return "", err
	}
	reasons := own
	for _, parent := range slices.Backward(parents) {
		more, isValid, err := p.revocationsOf(ctx, ref.Repo, parent)
		if err != nil {
			return "", err
		}
		if isValid {
			return p.deps.Ledger.DigestRevocation(p.deps.Me.ID, d)
		}
		reasons = append(reasons, more...)
	}
	slices.Sort(reasons)
	return strings.Join(slices.Compact(reasons), "; "), nil
}

// IsDigestRevoked reports whether the digest d itself is revoked, which no push or release can undo.
func (p *Publisher) IsDigestRevoked(d digest.Digest) bool {
	why, _ := p.deps.Ledger.DigestRevocation(p.deps.Me.ID, d) // a node without the log knows no revocation
	return why != ""
}

// ConvertedFrom returns the released indexes of the repository name that list the same manifests as index, under another
// media type. skopeo and podman push such a conversion if the registry refuses the original.
func (p *Publisher) ConvertedFrom(ctx context.Context, name string, index *image.Document) ([]digest.Digest, error) {
	ref, err := p.ownRef(name)
	if err != nil || len(index.Manifests) == 0 {
		return nil, nil //nolint:nilerr // the registry accepts names that no release can have
	}
	parents, err := p.indexesWith(ctx, ref.Repo, index.Manifests[0].Digest)
	hasSameDigest := func(a, b image.Descriptor) bool { return a.Digest == b.Digest }
	return slices.DeleteFunc(parents, func(d digest.Digest) bool {
		other := p.storedIndex(d)
		return other.MediaType == index.MediaType || !slices.EqualFunc(other.Manifests, index.Manifests, hasSameDigest)
	}), err
}

// revocationsOf returns why each release of root in repo is revoked, unless one of them is valid.
func (p *Publisher) revocationsOf(
	ctx context.Context, repo string, root digest.Digest,
) (reasons []string, isValid bool, _ error) {
	all, err := p.deps.Catalog.Releases(ctx, authorlog.Target{Author: p.deps.Me.ID, Ref: image.Ref{Repo: repo, Digest: root}})
	for _, r := range all {
		if r.Revoked == "" {
			return nil, true, nil
		}
		reasons = append(reasons, r.Revoked)
	}
	return reasons, false, err
}

// releasedIndexes caches which manifests the author's released indexes list. It outlasts the eviction of a release,
// whose pushed copy may stay.
type releasedIndexes struct {
	mu      sync.Mutex
	head    ledger.Head                       // how far the log has been read
	unread  map[string][]image.Descriptor     // by repository, the indexes that are not in parents yet
	parents map[digest.Digest][]digest.Digest // by manifest, oldest first
}

// indexesWith returns the released indexes that list the manifest d, oldest first. It has all those of repo that are on
// this disk, and perhaps others.
func (p *Publisher) indexesWith(ctx context.Context, repo string, d digest.Digest) ([]digest.Digest, error) {
	c := &p.indexes
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.readLog(ctx, p.deps.Ledger, p.deps.Me.ID); err != nil {
		return nil, err
	}
	for _, index := range c.unread[repo] {
		for _, child := range p.manifestsBelow(index) {
			if !slices.Contains(c.parents[child], index.Digest) {
				c.parents[child] = append(c.parents[child], index.Digest)
			}
		}
	}
	delete(c.unread, repo)
	return slices.Clone(c.parents[d]), nil
}

// readLog adds the indexes of author's new releases to c.unread. The caller holds c.mu.
func (c *releasedIndexes) readLog(ctx context.Context, l *ledger.Ledger, author ledger.AuthorID) error {
	head, err := l.Head(author)
	if errors.Is(err, ledger.ErrUnknownAuthor) { // a job may have no log
		return nil
	}
	if err != nil || head.Root == c.head.Root {
		return err
	}
	root, err := l.RootAt(author, c.head.Size)
	if isContinued := c.head.Size > 0 && err == nil && root == c.head.Root; !isContinued {
		c.head = ledger.Head{}
		c.unread = map[string][]image.Descriptor{}
		c.parents = map[digest.Digest][]digest.Digest{}
	}
	err = l.EntriesOf(ctx, author, c.head.Size, func(e *ledger.Entry) error {
		if r := e.Release; r != nil && image.IsIndex(r.Image.MediaType) && !image.IsBesideTag(r.Tag) {
			c.unread[r.Repo] = append(c.unread[r.Repo], rootOf(r))
		}
		return nil
	})
	if err == nil {
		c.head = head
	}
	return err
}

// manifestsBelow returns the manifests that the stored index lists, also through nested indexes.
func (p *Publisher) manifestsBelow(index image.Descriptor) (all []digest.Digest) {
	for next := []digest.Digest{index.Digest}; len(next) > 0; next = next[1:] {
		for _, m := range p.storedIndex(next[0]).Manifests {
			if slices.Contains(all, m.Digest) {
				continue
			}
			all = append(all, m.Digest)
			if image.IsIndex(m.MediaType) {
				next = append(next, m.Digest)
			}
		}
	}
	return all
}

// storedIndex returns the index d, or an empty document if it is not on this disk.
func (p *Publisher) storedIndex(d digest.Digest) *image.Document {
	b, _ := p.deps.Content.ReadBlob(d, image.MaxManifest) // parsing fails too
	doc, _ := image.Parse("", b)
	return cmp.Or(doc, &image.Document{})
}
