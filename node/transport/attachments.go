package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Attached lists the artifacts attached to a manifest: signatures, SBOMs and attestations.
type Attached struct {
	Referrers []image.Descriptor          // artifacts that name the manifest as their OCI subject
	Tagged    map[string]image.Descriptor // cosign's artifacts, keyed by a tag such as sha256-<hex>.sig
}

func (b Attached) all() []image.Descriptor {
	all := slices.Clone(b.Referrers)
	for _, d := range b.Tagged {
		all = append(all, d)
	}
	return all
}

// Attach is called with the attachments of the manifest subject, once they are in the blob store. Attachments of
// attachments get separate calls.
type Attach func(subject digest.Digest, b Attached)

// cosignTags are cosign's tag suffixes for signatures, attestations and SBOMs.
var cosignTags = []string{".sig", ".att", ".sbom"}

const (
	// maxAttached limits an image's total number of attachments.
	maxAttached = 10_000
	// attachJobs is the number of concurrent requests for attachments.
	attachJobs = 6
)

// attachmentSource is a registry or layout that can list and read a manifest's attachments.
type attachmentSource interface {
	attachments(ctx context.Context, subject digest.Digest) (Attached, error)
	// walk lists an attachment's blobs, and open reads them.
	walk(ctx context.Context, d image.Descriptor) (*image.Image, error)
	open(ctx context.Context, d image.Descriptor) (io.ReadCloser, error)
}

// attachAll recursively copies the attachments of img's manifests to dst.
func attachAll(ctx context.Context, src attachmentSource, img *image.Image, dst Blobs, m *meter, attach Attach) error {
	seen, n := map[digest.Digest]bool{}, 0
	for next := documentsOf(img); len(next) > 0; {
		next = slices.DeleteFunc(next, func(d digest.Digest) bool {
			known := seen[d]
			seen[d] = true
			return known
		})
		found := make([]Attached, len(next))
		err := forEachParallel(ctx, next, func(ctx context.Context, i int) (err error) {
			found[i], err = src.attachments(ctx, next[i])
			return err
		})
		if err != nil {
			return fmt.Errorf("asking for the referrers of the image: %w", err)
		}
		var all []image.Descriptor
		for _, b := range found {
			all = append(all, b.all()...)
		}
		if n += len(all); n > maxAttached {
			return fmt.Errorf("%w: more than %d manifests refer to it", image.ErrTooLarge, maxAttached)
		}
		more, err := copyEach(ctx, src, all, dst, m)
		if err != nil {
			return fmt.Errorf("reading the referrers of the image: %w", err)
		}
		for i, b := range found {
			if len(b.Referrers)+len(b.Tagged) > 0 {
				attach(next[i], b)
			}
		}
		next = more
	}
	return nil
}

// copyEach copies the given manifests and their blobs to dst, and returns the digests of all manifests and indexes
// copied. It skips incomplete ones.
func copyEach(ctx context.Context, src attachmentSource, all []image.Descriptor, dst Blobs, m *meter) (documents []digest.Digest, err error) {
	var mu sync.Mutex
	err = forEachParallel(ctx, all, func(ctx context.Context, i int) error {
		img, err := src.walk(ctx, all[i])
		if err == nil {
			err = putAll(ctx, img, m, dst, src.open)
		}
		if isAbsent(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", all[i].Digest, err)
		}
		mu.Lock()
		defer mu.Unlock()
		documents = append(documents, documentsOf(img)...)
		return nil
	})
	slices.Sort(documents)
	return documents, err
}

func forEachParallel[T any](ctx context.Context, all []T, do func(ctx context.Context, i int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(attachJobs)
	for i := range all {
		g.Go(func() error { return do(ctx, i) })
	}
	return g.Wait()
}

// isAbsent reports whether err means that content is missing or invalid.
func isAbsent(err error) bool {
	for _, known := range []error{api.ErrRegistryNotFound, image.ErrNotFound, image.ErrBadManifest, image.ErrTooLarge, fs.ErrNotExist, api.ErrCorruptFile} {
		if errors.Is(err, known) {
			return true
		}
	}
	return false
}

func documentsOf(img *image.Image) (all []digest.Digest) {
	for _, b := range img.Blobs {
		if b.Role == image.RoleIndex || b.Role == image.RoleManifest {
			all = append(all, b.Digest)
		}
	}
	return all
}

// attachments queries the referrers API, falling back to the referrers tag, and looks up cosign's tags.
func (r *remoteRepo) attachments(ctx context.Context, subject digest.Digest) (Attached, error) {
	b := Attached{Tagged: map[string]image.Descriptor{}}
	tag := image.ReferrersTag(subject)
	err := r.retryRateLimited(ctx, func() (err error) {
		b.Referrers, err = r.c.Referrers(ctx, upstream.Ref{Host: r.ref.Host, Repo: r.ref.Repo, Digest: subject}, "")
		return err
	})
	if errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrRegistryDenied) {
		b.Referrers, err = r.listed(ctx, tag)
	}
	for _, end := range cosignTags {
		if err != nil {
			return b, err
		}
		var d image.Descriptor
		if d, err = r.tagged(ctx, tag+end); d.Digest != "" {
			b.Tagged[tag+end] = d
		}
	}
	return b, err
}

// tagged returns the descriptor that tag points to, or a zero descriptor if the tag is missing or access is denied.
func (r *remoteRepo) tagged(ctx context.Context, tag string) (image.Descriptor, error) {
	d, b, err := r.manifest(ctx, upstream.Ref{Host: r.ref.Host, Repo: r.ref.Repo, Tag: tag})
	if isAbsent(err) || errors.Is(err, api.ErrRegistryDenied) {
		return image.Descriptor{}, nil
	}
	if err == nil {
		r.cacheDocument(d.Digest, b)
	}
	return d, err
}

func (r *remoteRepo) listed(ctx context.Context, tag string) ([]image.Descriptor, error) {
	d, err := r.tagged(ctx, tag)
	if err != nil || !image.IsIndex(d.MediaType) {
		return nil, err
	}
	doc, err := image.Parse(d.MediaType, r.cachedDocument(d.Digest))
	if err != nil {
		return nil, nil //nolint:nilerr // it lists nothing
	}
	return doc.Manifests, nil
}

func (r *remoteRepo) walk(ctx context.Context, d image.Descriptor) (*image.Image, error) {
	return image.Walk(ctx, d, r.document)
}
