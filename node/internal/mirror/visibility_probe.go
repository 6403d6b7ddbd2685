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
	// probeBytes are asked of a registry to find out whether it has a layer.
	probeBytes = 32 << 10
	// visibilityProbeTTL is how long it is not asked again.
	visibilityProbeTTL  = time.Hour
	maxVisibilityProbes = 10_000
)

// visibilityProbes are blobs of images of other registries that came here by another way, as by a push of
// something built on them. Neighbours get them once their registry proved that it gives them to
// anybody: it may list what it never had, for somebody who would like to have it from here.
type visibilityProbes struct {
	mu        sync.Mutex                    // makes tryBegin atomic
	lastProbe *cache.LRU[string, time.Time] // by name and digest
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

// probeVisibility finds out, beside a pull, whether neighbours may have blobs that are here. Those that came by
// this pull are left out: its registry has them, and they are shared once it is known to be open.
func (p *Puller) probeVisibility(name string, blobs ...image.Descriptor) {
	if p.deps.Upstream == nil {
		return
	}
	for _, d := range blobs {
		ref, err := upstream.ParseRef(name + "@" + d.Digest.String())
		// A transfer may end meanwhile. It makes a blob be here, then shared, and then no longer wanted.
		if err != nil || d.Size == 0 || !p.HasBlob(d) || p.deps.Site.findWant(d.Digest) != nil {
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
				p.log.Debug("neighbours do not get what came by another way", "ref", ref, "err", err)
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

var errProbeMismatch = errors.New("the registry sent other bytes")

// probeUpstreamBlob asks a registry for some bytes of a blob, which nobody can guess, or for a document.
func (p *Puller) probeUpstreamBlob(ctx context.Context, ref upstream.Ref, d image.Descriptor) error {
	if image.IsManifest(d.MediaType) || image.IsIndex(d.MediaType) {
		_, _, err := p.deps.Upstream.Manifest(ctx, ref) // it compares the digest
		return err
	}
	f, err := p.deps.Blobs.Open(d.Digest)
	if err != nil {
		return err
	}
	defer f.Close()
	from := rand.Int64N(max(1, d.Size-probeBytes+1))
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

// localBlobsOf are a document and what it lists, but for an index: of that each image is pulled by itself.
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
