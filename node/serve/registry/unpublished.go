package registry

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// Unpublished returns the pushes that no release contains, as NAME:TAG or else NAME@DIGEST. An index stands for its
// untagged manifests.
func (r *Registry) Unpublished(ctx context.Context, released publish.Contents) (all []string, _ error) {
	err := r.repositories.bucket.View(func(tx kv.Txn) error {
		for name := range tx.Each(repoKey(""), "") {
			refs, err := r.unpublishedIn(ctx, tx, name, released)
			if err != nil {
				return err
			}
			all = append(all, refs...)
		}
		return tx.Err()
	})
	return all, err
}

func (r *Registry) unpublishedIn(
	ctx context.Context, tx kv.Txn, name string, released publish.Contents,
) (refs []string, _ error) {
	isCovered := map[digest.Digest]bool{} // by a tag or an index
	for tag := range tx.Each(tagKey(name, ""), "") {
		var t tagRecord
		if _, err := load(tx, tagKey(name, tag), &t); err != nil {
			return nil, err
		}
		isCovered[t.Digest] = true
		isReleased := released.All[t.Digest]
		if _, isSignature := signedBy(tag); isSignature { // only its tag attaches it
			isReleased = t.isPublished() || slices.Contains(released.Tags[t.Digest], tag)
		}
		if !isReleased {
			refs = append(refs, name+":"+tag)
		}
	}
	var left []digest.Digest
	for key := range tx.Each(manifestKey(name, ""), "") {
		m := manifestInfo{digest: digest.Digest(key)}
		if released.All[m.digest] {
			continue
		}
		if _, err := load(tx, manifestKey(name, m.digest), &m.manifestRecord); err != nil {
			return nil, err
		}
		doc := r.documentOrEmpty(ctx, name, m)
		for _, child := range doc.Manifests {
			isCovered[child.Digest] = true
		}
		if !isMerged(doc, released) {
			left = append(left, m.digest)
		}
	}
	for _, d := range left {
		if !isCovered[d] {
			refs = append(refs, name+"@"+d.String())
		}
	}
	return refs, tx.Err()
}

// documentOrEmpty returns the content of m, or an empty document if that cannot be read.
func (r *Registry) documentOrEmpty(ctx context.Context, name string, m manifestInfo) *image.Document {
	b, _ := readDocument(m, func() (io.ReadCloser, error) {
		return r.pushed.Open(ctx, access.As(access.Local), name, m.digest)
	})
	doc, _ := image.Parse(m.MediaType, b)
	return cmp.Or(doc, &image.Document{})
}

// isMerged reports whether doc is a list of signatures or referrers that were all published in another list.
func isMerged(doc *image.Document, released publish.Contents) bool {
	parts := slices.Concat(doc.Layers, doc.Manifests)
	isMissing := func(d image.Descriptor) bool { return !released.Attached[d.Digest] }
	return doc.Subject == nil && len(parts) > 0 && !slices.ContainsFunc(parts, isMissing)
}
