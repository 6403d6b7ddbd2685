package transport

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/image"
)

const (
	sha256Dir = "blobs/sha256"
	// maxUnlistedSize is the size of the largest blob that may be an unlisted referrer. A bundle's manifest has 1 KiB.
	maxUnlistedSize = 64 << 10
)

// addUnlisted adds the referrers that are only in blobs/, where cosign save leaves its bundles. It searches only the
// layouts of cosign. In others, such a file is a referrer that was deleted.
func (l *Layout) addUnlisted(ctx context.Context, t tree) error {
	isFromCosign := func(d image.Descriptor) bool {
		return strings.HasPrefix(d.Annotations[annotationKind], "dev.cosignproject.cosign/")
	}
	if !slices.ContainsFunc(l.entries, isFromCosign) {
		return nil
	}
	names, err := t.list(sha256Dir)
	if err != nil {
		return fmt.Errorf("looking for cosign's bundles: %w", err)
	}
	slices.Sort(names)
	for _, name := range names {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := l.addIfReferrer(t, sha256Dir+"/"+name); err != nil {
			return fmt.Errorf("looking for cosign's bundles: %w", err)
		}
	}
	return nil
}

func (l *Layout) addIfReferrer(t tree, name string) error {
	d, isBlob := blobName(name)
	if !isBlob || l.seen[d] != nil {
		return nil
	}
	f, err := t.open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	if f.size > maxUnlistedSize {
		return nil
	}
	b, err := readDocument(f, f.size)
	if err != nil {
		return err
	}
	// The digest is verified when the referrer is copied.
	if doc, err := image.Parse("", b); err == nil && doc.Subject != nil {
		l.add(image.Descriptor{Digest: d, Size: f.size}, doc)
	}
	return nil
}
