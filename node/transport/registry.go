package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// RegistryOptions says how to read from a registry.
type RegistryOptions struct {
	// Insecure allows plain HTTP and unverified certificates. Registries on localhost are always allowed these.
	Insecure bool
	// Platform keeps only this platform of a multi-platform image; nil keeps
	// all of them, and with them the image's digest.
	Platform *ocispec.Platform
	// Attach receives the image's referrers and cosign artifacts. If nil, they are not fetched.
	Attach *Attach
	// Resolve returns the digest to copy for a tag, or "" for the one that the registry client got. It may be nil.
	Resolve func(context.Context, upstream.Ref) (digest.Digest, error)
	// Upstream is the registry client, with its own logins, mirrors and limits. If nil, one is built from Keychain,
	// UserAgent and Transport.
	Upstream *upstream.Client
	// Keychain provides credentials for the registry, and for registries that it redirects to. If nil, access is
	// anonymous.
	Keychain authn.Keychain
	// UserAgent is the optional User-Agent header.
	UserAgent string
	// Transport sends the requests. If nil, a default is used that never follows a public registry's redirects to
	// loopback or private addresses.
	Transport http.RoundTripper
}

// client returns a client for registry. done closes it, unless it is o.Upstream itself.
func (o RegistryOptions) client(registry string) (c *upstream.Client, done func() error) {
	switch {
	case o.Upstream != nil && !o.Insecure:
		return o.Upstream, func() error { return nil }
	case o.Upstream != nil:
		c = o.Upstream.Insecurely(registry, false)
	default:
		cfg := upstream.Config{UserAgent: o.UserAgent, Transport: o.Transport}
		if o.Keychain != nil {
			cfg.Logins = loginsOf(o.Keychain)
		}
		if o.Insecure {
			cfg.Insecure = []string{registry}
		}
		c = upstream.New(cfg)
	}
	return c, c.Close
}

// ReadRegistry copies an image out of a registry. ref is REPO[:TAG][@DIGEST], with Docker's defaults docker.io and
// latest. All platforms are copied unless o.Platform is set. Non-distributable layers are skipped.
func ReadRegistry(ctx context.Context, ref string, o RegistryOptions, dst Blobs, p Progress) (image.Descriptor, error) {
	d, err := readRegistry(ctx, ref, o, dst, p)
	if err != nil {
		return image.Descriptor{}, fmt.Errorf("reading %s from its registry: %w", ref, registryError(err))
	}
	return d, nil
}

func readRegistry(ctx context.Context, ref string, o RegistryOptions, dst Blobs, p Progress) (_ image.Descriptor, err error) {
	of, err := parseDockerRef(ref)
	if err != nil {
		return image.Descriptor{}, err
	}
	c, done := o.client(of.Host)
	defer func() { err = errors.Join(err, done()) }()
	r, root, err := openRemote(ctx, c, of)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	if o.Resolve != nil && of.Digest == "" {
		d, err := o.Resolve(ctx, of)
		if err == nil && d != "" && d != root.Digest {
			r.ref = upstream.Ref{Host: of.Host, Repo: of.Repo, Digest: d}
			root, err = r.root(ctx)
		}
		if err != nil {
			return image.Descriptor{}, err
		}
	}
	if o.Platform != nil {
		if root, err = image.Select(ctx, root, *o.Platform, r.document); err != nil {
			return image.Descriptor{}, err
		}
	}
	img, err := image.Walk(ctx, root, r.document)
	if err != nil {
		return image.Descriptor{}, err
	}
	m := &meter{report: p}
	if err := putAll(ctx, img, m, dst, r.open); err != nil || o.Attach == nil {
		return img.Root, err
	}
	return img.Root, attachAll(ctx, r, img, dst, m, *o.Attach)
}

// openRemote returns the repository of ref, which the caller must close, and the manifest or index that ref names.
func openRemote(ctx context.Context, c *upstream.Client, ref upstream.Ref) (*remoteRepo, image.Descriptor, error) {
	r := &remoteRepo{c: c, ref: ref, close: func() error { return nil }, documents: map[digest.Digest][]byte{}}
	root, err := r.root(ctx)
	var clear tls.RecordHeaderError
	if errors.As(err, &clear) && isPrivateRegistry(ref.Host) {
		r.c = c.Insecurely(ref.Host, true) // no credentials over plain HTTP unless the user allowed it
		r.close = r.c.Close
		root, err = r.root(ctx)
	}
	if err != nil {
		return nil, image.Descriptor{}, errors.Join(err, r.close())
	}
	return r, root, nil
}

// isPrivateRegistry reports whether host is a local or private address, which may lack TLS.
func isPrivateRegistry(host string) bool {
	r, err := name.NewRegistry(host)
	return err == nil && r.Scheme() == "http"
}

// parseDockerRef reads a name as Docker does.
func parseDockerRef(s string) (upstream.Ref, error) {
	parsed, err := name.ParseReference(s)
	if err != nil {
		return upstream.Ref{}, fmt.Errorf("%w: %w", image.ErrBadReference, err)
	}
	of, err := upstream.ParseRef(parsed.Name())
	if err != nil {
		return upstream.Ref{}, fmt.Errorf("%w: %w", image.ErrBadReference, err)
	}
	return of, nil
}

// remoteRepo is one repository of a registry.
type remoteRepo struct {
	c     *upstream.Client
	ref   upstream.Ref
	close func() error // closes the registry client, unless it is shared

	mu sync.Mutex
	// documents caches manifests and configs, because they are read both to list an image's blobs and to copy them,
	// and some registries count requests. [image.Walk] limits them to image.MaxDocuments bytes.
	documents map[digest.Digest][]byte
}

// root fetches the manifest or index of r.ref. For a tag, the registry's response is trusted; everything below it is
// verified by digest.
func (r *remoteRepo) root(ctx context.Context) (image.Descriptor, error) {
	d, b, err := r.manifest(ctx, r.ref)
	if err == nil {
		r.cacheDocument(d.Digest, b)
	}
	return d, err
}

// maxRateLimitWait is how long to wait out a registry's rate limit. Limits usually last a minute, and restarting a
// large import is costly.
const maxRateLimitWait = 90 * time.Second

func (r *remoteRepo) manifest(ctx context.Context, ref upstream.Ref) (d image.Descriptor, b []byte, err error) {
	err = r.retryRateLimited(ctx, func() error {
		d, b, err = r.c.Manifest(ctx, ref)
		return err
	})
	return d, b, err
}

// retryRateLimited calls ask, and retries after rate limits that end within maxRateLimitWait.
func (r *remoteRepo) retryRateLimited(ctx context.Context, ask func() error) error {
	for deadline := time.Now().Add(maxRateLimitWait); ; {
		err := ask()
		var later *upstream.RateError
		if !errors.As(err, &later) || later.Until.After(deadline) {
			return err
		}
		if !retry.Sleep(ctx, time.Until(later.Until)) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// document reads an index, a manifest or a config.
func (r *remoteRepo) document(ctx context.Context, d image.Descriptor) ([]byte, error) {
	if b := r.cachedDocument(d.Digest); b != nil {
		return b, nil
	}
	b, err := r.request(ctx, d)
	if err != nil {
		return nil, err
	}
	r.cacheDocument(d.Digest, b)
	return b, nil
}

func (r *remoteRepo) cacheDocument(d digest.Digest, b []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.documents[d] = b
}

func (r *remoteRepo) cachedDocument(d digest.Digest) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.documents[d]
}

func (r *remoteRepo) request(ctx context.Context, d image.Descriptor) ([]byte, error) {
	if image.IsIndex(d.MediaType) || image.IsManifest(d.MediaType) {
		_, b, err := r.manifest(ctx, upstream.Ref{Host: r.ref.Host, Repo: r.ref.Repo, Digest: d.Digest})
		return b, err
	}
	rc := r.blob(ctx, d)
	defer rc.Close()
	return readDocument(rc, d.Size)
}

// open returns a reader for a blob. The request is sent on the first Read, so blobs that are already stored cost no
// request.
func (r *remoteRepo) open(ctx context.Context, d image.Descriptor) (io.ReadCloser, error) {
	if b := r.cachedDocument(d.Digest); b != nil {
		return io.NopCloser(bytes.NewReader(b)), nil
	}
	return r.blob(ctx, d), nil
}

func (r *remoteRepo) blob(ctx context.Context, d image.Descriptor) io.ReadCloser {
	return &blobReader{ctx: ctx, r: r, d: d}
}

// blobReader reads a blob from a registry, resuming after interruptions.
type blobReader struct {
	ctx    context.Context
	r      *remoteRepo
	d      image.Descriptor
	offset int64
	tries  int
	body   io.ReadCloser // response body, positioned at offset; nil until it is requested
}

// maxResumeAttempts limits the consecutive attempts to resume a blob download that return no data.
const maxResumeAttempts = 4

func (b *blobReader) Read(p []byte) (int, error) {
	for b.offset < b.d.Size {
		n, err := b.read(p)
		if b.offset += int64(n); n > 0 {
			b.tries = 0
			return n, nil
		}
		if err == nil {
			continue
		}
		b.tries++
		final := errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrRegistryDenied) || errors.Is(err, api.ErrRegistryRateLimited)
		if final || b.tries >= maxResumeAttempts || b.ctx.Err() != nil {
			return 0, err
		}
		if err := b.Close(); err != nil {
			return 0, err
		}
		time.Sleep(time.Duration(b.tries) * 100 * time.Millisecond)
	}
	return 0, io.EOF
}

func (b *blobReader) read(p []byte) (n int, err error) {
	if b.body == nil {
		err = b.r.retryRateLimited(b.ctx, func() error {
			b.body, err = b.r.c.Blob(b.ctx, b.r.ref, b.d.Digest, b.offset, b.d.Size)
			return err
		})
		if err != nil {
			b.body = nil
			return 0, err
		}
	}
	return b.body.Read(p)
}

func (b *blobReader) Close() error {
	if b.body == nil {
		return nil
	}
	part := b.body
	b.body = nil
	return part.Close()
}

// registryError wraps not-found and access errors in api.ErrNoSuchImage and ErrDenied.
func registryError(err error) error {
	switch {
	case errors.Is(err, api.ErrRegistryNotFound):
		return fmt.Errorf("%w: %w", api.ErrNoSuchImage, err)
	case errors.Is(err, api.ErrRegistryDenied):
		return fmt.Errorf("%w: %w", ErrDenied, err)
	}
	return err
}
