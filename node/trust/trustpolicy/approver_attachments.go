package trustpolicy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// An attachment is a signature, an attestation, an SBOM, or a list of those. Nobody signs it, so the rules allow it
// if they allow its subject. Anyone who can push can attach anything, so this holds only for content that cannot run.

const (
	// maxAttachmentDepth limits chains of attachments, such as the list of signatures of an image's SBOM.
	maxAttachmentDepth = 4
	// maxAttachments limits the entries in each cache about artifacts attached to images, such as signatures and
	// SBOMs.
	maxAttachments = 10_000
)

// checkAttachment reports whether root is a non-runnable artifact, such as a signature or SBOM, attached to an image
// that the user's rules allow. tag is the tag by which the client requested root, or "". The error explains why
// something that looks like such an artifact is refused.
func (ap *Approver) checkAttachment(ctx context.Context, u Use, root image.Descriptor, tag string) (bool, error) {
	doc, subject, ok := ap.attachment(u, root, tag)
	if !ok {
		return false, nil
	}
	if err := ap.checkSubject(ctx, u, subject, maxAttachmentDepth); err != nil {
		return false, err
	}
	for _, blob := range blobsOf(doc) {
		if runnable, err := ap.isRunnableBlob(ctx, u, blob); runnable || err != nil {
			return false, err
		}
	}
	ap.subjects.Set(repoBlob{u.Repositories[0], root.Digest}, subject)
	return true, nil
}

// tagOf returns the text after the colon in the last element of a reference.
func tagOf(ref string) string {
	_, tag, _ := strings.Cut(ref[strings.LastIndexByte(ref, '/')+1:], ":")
	return tag
}

// attachment returns the stored manifest or index root, and the digest of the image that it is attached to. ok is
// false unless root looks like an attached artifact, such as a signature or SBOM.
func (ap *Approver) attachment(
	u Use, root image.Descriptor, tag string,
) (doc *image.Document, subject digest.Digest, ok bool) {
	doc, ok = ap.storedDocument(root)
	switch {
	case !ok || !hasAttachmentForm(doc):
		return nil, "", false
	case doc.Subject != nil:
		return doc, doc.Subject.Digest, true
	case image.IsBesideTag(tag):
		name, _, _ := strings.Cut(tag, ".")
		subject = digest.Digest(strings.Replace(name, "-", ":", 1))
		return doc, subject, image.CheckDigest(subject) == nil // a tag holds only half of a SHA-512 digest
	}
	subject, ok = ap.subjects.Get(repoBlob{u.Repositories[0], root.Digest})
	return doc, subject, ok
}

// checkSubject returns an error unless d is an image that the user's rules allow, or an artifact attached to one.
// Artifacts may form a chain, such as the signature of an SBOM; depth limits its length.
func (ap *Approver) checkSubject(ctx context.Context, u Use, d digest.Digest, depth int) error {
	_, next, ok := ap.attachment(u, image.Descriptor{Digest: d}, "")
	if ok && depth > 0 && ap.checkSubject(ctx, u, next, depth-1) == nil {
		return nil
	}
	return ap.checkSigned(ctx, u.Repositories[0]+"@"+d.String(), u, d)
}

// isRunnableBlob reports whether a client could run blob or unpack it as a layer. It downloads the blob if necessary.
func (ap *Approver) isRunnableBlob(ctx context.Context, u Use, blob image.Descriptor) (bool, error) {
	if runnable, ok := ap.runnable.Get(blob.Digest); ok {
		return runnable, nil
	}
	open, name := ap.deps.OpenReleased, u.Repositories[0]
	if u.Outside != "" {
		open, name = ap.deps.OpenUpstream, u.Outside
	}
	content, err := open(ctx, u.requester(), name, blob.Digest)
	if err != nil {
		return false, fmt.Errorf("opening attached blob %s: %w", blob.Digest, err)
	}
	defer content.Close()
	runnable, err := inspectBlob(content, blob)
	if err != nil {
		return false, fmt.Errorf("reading attached blob %s: %w", blob.Digest, err)
	}
	ap.runnable.Set(blob.Digest, runnable)
	return runnable, nil
}

// blobsOf returns the layers and the config of a manifest, and nothing for an index.
func blobsOf(doc *image.Document) []image.Descriptor {
	if doc.Config == nil {
		return nil
	}
	return append(slices.Clone(doc.Layers), *doc.Config)
}
