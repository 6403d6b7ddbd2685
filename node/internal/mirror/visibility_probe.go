package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// probeBytes is the number of bytes requested to confirm that a registry has a layer.
	probeBytes = 32 << 10
	// visibilityProbeTTL is the minimum time between two tests of whether a registry serves the same blob without a
	// login.
	visibilityProbeTTL  = time.Hour
	maxVisibilityProbes = 10_000
)

// visibilityProbes rate-limits the requests that test whether a registry serves a blob without a login. The test is
// for blobs that this node got in another way, such as a push of a derived image. Nearby nodes may download such a
// blob only after it passes. Otherwise an attacker could list a private blob in a public manifest to obtain it from
// this node.
type visibilityProbes struct {
	mu        sync.Mutex                    // makes checking and updating lastProbe atomic
	lastProbe *cache.LRU[string, time.Time] // when each blob was last tested, by repository and digest
}

func (e *visibilityProbes) tryBegin(ref string, now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if at, ok := e.lastProbe.Get(ref); ok && now.Sub(at).Abs() < visibilityProbeTTL {
		return false
	}
	e.lastProbe.Set(ref, now)
	return true
}

// probeVisibility checks in the background whether already stored blobs may be served to neighbours. It skips blobs
// that are being downloaded: the registry evidently has them, and they are shared once the repository proves public.
func (p *Puller) probeVisibility(name string, blobs ...image.Descriptor) {
	if p.deps.Upstream == nil {
		return
	}
	for _, d := range blobs {
		ref, err := upstream.ParseRef(name + "@" + d.Digest.String())
		// The order of these checks matters: a finishing download stores the blob, shares it, and then removes its
		// Want.
		if err != nil || d.Size == 0 || !p.hasLayer(d) || p.deps.Site.findWant(d.Digest) != nil {
			continue
		}
		if p.deps.Restricted.Has(ref) || p.belongsToOthers(ref) {
			continue
		}
		if p.deps.Site.IsShared(d.Digest) || p.deps.Site.isPrivate(hostOf(ref), d.Digest) || !p.probes.tryBegin(ref.String(), p.deps.Clock.Now()) {
			continue
		}
		_, leave, err := p.visibilityChecks.Join("proof of "+ref.String(), NewVisibility, func(ctx context.Context, _ *transfers.Task[*Visibility]) error {
			err := p.probeUpstreamBlob(upstream.Anonymously(ctx), ref, d)
			if isRefusal(err) && p.needsLogin(ref) {
				if err = p.probeUpstreamBlob(ctx, ref, d); err == nil {
					p.deps.Site.markPrivate(hostOf(ref), d.Digest)
					return nil
				}
			}
			if err != nil {
				p.log.Debug("cannot confirm that a local blob is public; not sharing it", "ref", ref, "err", err)
				return nil
			}
			to := AudiencePublic
			if u, ok := p.deps.Upstream.(visibilityUpstream); ok {
				to = anonymousAudience(ctx, u, ref)
			}
			p.deps.Site.shareAs(to, d.Digest)
			return nil
		})
		if err == nil {
			leave()
		}
	}
}

var errProbeMismatch = errors.New("the registry's data differs from the local blob")

// probeUpstreamBlob checks that the registry really has blob d, by comparing a random range with the local copy. It
// downloads a manifest or index in full.
func (p *Puller) probeUpstreamBlob(ctx context.Context, ref upstream.Ref, d image.Descriptor) error {
	if image.IsManifest(d.MediaType) || image.IsIndex(d.MediaType) {
		_, _, err := p.deps.Upstream.Manifest(ctx, ref) // Manifest verifies the digest
		return err
	}
	f, err := p.deps.Layers.Open(d.Digest)
	if err != nil {
		return err
	}
	defer f.Close()
	last := max(0, d.Size-probeBytes)
	if p.deps.Access != nil && last > 0 {
		// Most of a private layer may be well known. But gzip ends with a checksum of all of it.
		if err := p.compareRange(ctx, ref, d, f, last); err != nil {
			return err
		}
	}
	return p.compareRange(ctx, ref, d, f, rand.Int64N(last+1))
}

// compareRange compares up to probeBytes of f, the local copy of blob d, with the registry's, starting at offset from.
func (p *Puller) compareRange(
	ctx context.Context, ref upstream.Ref, d image.Descriptor, f io.ReaderAt, from int64,
) error {
	ours, err := io.ReadAll(io.NewSectionReader(f, from, min(probeBytes, d.Size-from)))
	if err != nil {
		return fmt.Errorf("reading %s: %w", d.Digest, err)
	}
	r, err := p.deps.Upstream.Blob(ctx, ref, d.Digest, from, from+int64(len(ours)))
	if err != nil {
		return err
	}
	defer r.Close()
	theirs := make([]byte, len(ours))
	if _, err := io.ReadFull(r, theirs); err != nil {
		return err
	}
	if !bytes.Equal(ours, theirs) {
		return errProbeMismatch
	}
	return nil
}

// localBlobsOf returns root and, if it is a stored manifest, its config and layers. It omits an index's manifests,
// which are pulled separately.
func (p *Puller) localBlobsOf(root image.Descriptor) []image.Descriptor {
	if !image.IsManifest(root.MediaType) || !p.HasBlob(root) {
		return []image.Descriptor{root}
	}
	b, err := p.deps.Seeder.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return nil
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil || doc.Config == nil {
		return nil
	}
	return append(append([]image.Descriptor{root}, *doc.Config), doc.Layers...)
}
