package signatures

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// releasedSignatureTimeout bounds the download of one image's signatures from peers.
const releasedSignatureTimeout = 15 * time.Second

// ReleasedDeps are the dependencies of [Released].
type ReleasedDeps struct {
	Catalog interface {
		Resolve(ctx context.Context, author ledger.AuthorID, repo, tag string) (index.Record, error)
	}
	Blobs interface {
		ReadReleased(ctx context.Context, root, d digest.Digest, limit int64) ([]byte, error)
	}
	Fetcher interface {
		PullReleased(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error)
		OpenReleased(ctx context.Context, who access.Requester, name string, d digest.Digest, peek bool) (transfers.Content, error)
	}
}

// Released finds the cosign signatures of images that dockchain authors publish; [Finder] does so
// for other registries. An author publishes signatures as separate releases, under the tags that cosign would use in a
// registry without a referrers API.
type Released struct {
	deps ReleasedDeps
}

// NewReleased returns a Released.
func NewReleased(deps ReleasedDeps) *Released {
	return &Released{deps: deps}
}

// CosignSignatures returns the unverified signatures of image d in repository, AUTHOR-ID/REPO, and downloads those
// that are missing. An error means that there may be more.
func (s *Released) CosignSignatures(
	ctx context.Context, _ access.Requester, repository string, d digest.Digest,
) ([]cosign.Signature, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, releasedSignatureTimeout, api.ErrTimeout)
	defer cancel()
	return s.find(ctx, repository, d, true)
}

// CachedSignatures returns the unverified cosign signatures of an image that are already stored on this node. It
// downloads nothing.
func (s *Released) CachedSignatures(
	ctx context.Context, _ access.Requester, repository string, d digest.Digest,
) ([]cosign.Signature, error) {
	return s.find(ctx, repository, d, false)
}

func (s *Released) find(
	ctx context.Context, repository string, d digest.Digest, download bool,
) ([]cosign.Signature, error) {
	author, repo, _ := strings.Cut(repository, "/")
	w := &signatureWalk{budget: maxSignatureBytes}
	for _, tag := range []string{image.ReferrersTag(d) + ".sig", image.ReferrersTag(d)} {
		rec, err := s.deps.Catalog.Resolve(ctx, ledger.AuthorID(author), repo, tag)
		if api.IsNotFound(err) || errors.Is(err, ledger.ErrNotFound) || rec.Revoked != "" {
			continue
		}
		if err != nil {
			return w.found, err
		}
		w.get = func(blob digest.Digest, limit int64) ([]byte, error) {
			b, err := s.deps.Blobs.ReadReleased(ctx, rec.Digest, blob, limit)
			if err != nil && download {
				return s.download(ctx, repository, rec.Digest, blob, limit)
			}
			return b, err
		}
		for _, m := range w.visit(rec.MediaType, rec.Digest) {
			if image.IsManifest(m.MediaType) && cosign.MayBe(m.ArtifactType, m.Annotations) {
				w.visit(m.MediaType, m.Digest)
			}
		}
	}
	return w.found, w.err
}

// download returns the content of one blob of the published image whose manifest or index is root. limit is the blob's
// maximum size in bytes.
func (s *Released) download(
	ctx context.Context, repository string, root, blob digest.Digest, limit int64,
) ([]byte, error) {
	req := transfers.PullRequest{Target: repository + "@" + root.String(), Peek: true}
	if _, err := s.deps.Fetcher.PullReleased(ctx, req); err != nil {
		return nil, err
	}
	content, err := s.deps.Fetcher.OpenReleased(ctx, access.As(access.Local), repository, blob, false)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	if content.Size() > limit {
		return nil, fmt.Errorf("%w: %s", image.ErrTooLarge, blob)
	}
	return io.ReadAll(content)
}

// A signatureWalk collects the signatures in manifests. One unreadable blob does not hide the others.
type signatureWalk struct {
	get    func(d digest.Digest, limit int64) ([]byte, error)
	budget int // how many more bytes of manifests and signatures may be read
	found  []cosign.Signature
	err    error // the most recent error
}

// visit reads the manifest or index d. It adds a manifest's signatures to w.found. For an index, it returns the listed
// manifests for the caller to visit.
func (w *signatureWalk) visit(mediaType string, d digest.Digest) []image.Descriptor {
	doc, err := image.Parse(mediaType, w.blob(d, image.MaxManifest))
	if err != nil {
		return nil
	}
	for _, l := range doc.Layers {
		if limit := documentLimit(l); l.Size <= limit {
			more, _ := signaturesIn(l, w.blob(l.Digest, limit)) // malformed signatures are ignored
			w.found = append(w.found, more...)
		}
	}
	return doc.Manifests
}

// blob returns the content of blob d, which may have at most limit bytes. On failure, it sets w.err and returns nil.
func (w *signatureWalk) blob(d digest.Digest, limit int64) []byte {
	if w.budget <= 0 {
		w.err = errSignaturesTooLarge
		return nil
	}
	b, err := w.get(d, limit)
	if err != nil {
		w.err = err
		return nil
	}
	w.budget -= len(b)
	return b
}
