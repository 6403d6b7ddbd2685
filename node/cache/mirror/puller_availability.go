package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// ensureTimeout limits the check that an image's blobs are available before its manifest is served, unless the
	// check is waiting for a slow registry's first byte.
	ensureTimeout = 15 * time.Second
	// availabilityTTL is how long a successful availability check is reused for requests by digest. A pull requests an
	// index by tag, and then a platform's manifest by digest.
	availabilityTTL    = time.Minute
	maxAvailableImages = 1000
	maxProbes          = 6 // maximum number of layers checked for availability at once
)

// availabilityCache records the images whose blobs were recently found to be available.
type availabilityCache struct {
	at *lru.LRU[digest.Digest, time.Time]
}

func (a *availabilityCache) has(d digest.Digest, now time.Time) bool {
	at, ok := a.at.Get(d)
	return ok && now.Sub(at) < availabilityTTL
}

func (a *availabilityCache) add(d digest.Digest, now time.Time) { a.at.Set(d, now) }

// ensureBlobs checks that an image's blobs are available, before its manifest is served to a client that pulls
// everything from one host. podman, skopeo and buildah pick the first mirror that has the manifest and never fall back
// afterwards (containers/image, docker/docker_image_src.go, newImageSource).
//
// For an index, it checks the image for this machine's platform. For clients on other platforms, this at least shows
// that the registry serves blobs. In an outage, any platform will do.
func (p *Puller) ensureBlobs(ctx context.Context, who access.Requester, ref upstream.Ref, got transfers.Pulled) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	isFound, isIndex := false, image.IsIndex(got.Root.MediaType)
	search := func(ctx context.Context) bool {
		isFound = isFound || p.isAvailableOffline(ctx, who, ref, got.Root)
		return isFound
	}
	isDown := !got.Stale.IsZero() || p.isUnreachable(ref)
	if isDown && search(ctx) {
		return nil
	}
	if !isIndex {
		return p.checkBlobs(ctx, who, ref, got.Root, false)
	}
	asking, stop := cancelWhen(ctx, tags.ErrRegistrySilent, p.searchInterval(ref), search)
	err := p.checkBlobs(asking, who, ref, got.Root, false)
	if stop(); isFound || (!isDown && p.deps.Answers.IsPartOfOutage(ref, err) && search(ctx)) {
		return nil
	}
	return err
}

// isAvailableOffline reports whether this node and its peers have the image at root, for any of its platforms.
func (p *Puller) isAvailableOffline(
	ctx context.Context, who access.Requester, ref upstream.Ref, root image.Descriptor,
) bool {
	ctx, cancel := context.WithCancel(upstream.Promptly(ctx))
	defer cancel()
	candidates := []image.Descriptor{root} // this machine's platform
	if image.IsIndex(root.MediaType) {
		for _, m := range p.deps.Pulled.ListedBy(root) {
			if isAttestation := m.Platform != nil && m.Platform.OS == "unknown"; !isAttestation {
				candidates = append(candidates, m)
			}
		}
	}
	var isFound atomic.Bool
	var g errgroup.Group
	g.SetLimit(maxChildDownloads)
	for i, m := range candidates {
		done := make(chan struct{})
		g.Go(func() error {
			defer close(done)
			if ctx.Err() == nil && p.checkBlobs(ctx, who, ref, m, true) == nil {
				isFound.Store(true)
				cancel()
			}
			return nil
		})
		if i == 0 { // the likely one gets a head start
			select {
			case <-done:
			case <-time.After(hedgeDelay):
			}
		}
	}
	_ = g.Wait() // no check returns an error
	return isFound.Load()
}

// checkBlobs checks that the blobs of the image at root can be obtained. unreachable means that the registry is down,
// so this node or its peers must have them.
func (p *Puller) checkBlobs(
	ctx context.Context, who access.Requester, ref upstream.Ref, root image.Descriptor, unreachable bool,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if unreachable {
		ctx, cancel = context.WithTimeoutCause(ctx, ensureTimeout, api.ErrTimeout)
		defer cancel()
	}
	name := ref.Name()
	get := func(ctx context.Context, d image.Descriptor) ([]byte, error) {
		return p.readUpstream(ctx, who, name, d)
	}
	if image.IsIndex(root.MediaType) {
		sub, err := image.Select(ctx, root, ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH}, get)
		if errors.Is(err, image.ErrNoPlatform) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("looking for its image: %w", err)
		}
		root = sub
	}
	if ref.Digest != "" && p.available.has(root.Digest, p.deps.Clock.Now()) {
		return nil
	}
	shared := len(p.publicImagesWith(ref, root.Digest, nil)) > 0
	if unreachable && !shared && !p.HasBlob(root) && !p.neighboursHave(ctx, who, ref, root, site.AllNeighbours) {
		return fmt.Errorf("%w: %s is not here", api.ErrUpstream, root.Digest)
	}
	before := p.upstreamStats.bytes.Load()
	b, err := get(ctx, root)
	if err != nil {
		return err
	}
	doc, err := image.Parse(root.MediaType, b)
	if err != nil || doc.Config == nil {
		return nil //nolint:nilerr // not an image; the client decides whether it is valid
	}
	hasProgress := func(context.Context) bool { return p.upstreamStats.bytes.Load() > before }
	ctx, stop := cancelWhen(ctx, api.ErrTimeout, ensureTimeout, hasProgress)
	defer stop()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxProbes)
	if !p.HasBlob(*doc.Config) {
		g.Go(func() error {
			if unreachable && !shared && !p.neighboursHave(ctx, who, ref, *doc.Config, site.AllNeighbours) {
				return fmt.Errorf("%w: %s is not here", api.ErrUpstream, doc.Config.Digest)
			}
			_, err := get(ctx, *doc.Config) // the client needs the config next anyway
			return err
		})
	}
	asked := 0
	for _, l := range doc.Layers {
		if !image.IsForeign(l.MediaType) && !p.HasLayer(l) && (unreachable || asked == 0) {
			g.Go(func() error { return p.probeLayer(ctx, who, name, l, *doc.Config, unreachable) })
			asked++ // a registry serves all layers or none; neighbours may have only some
		}
	}
	err = g.Wait()
	if errors.Is(err, api.ErrTimeout) && hasProgress(ctx) {
		return nil // the probe was queued behind downloads that made progress
	}
	if err != nil {
		return fmt.Errorf("looking for its layers: %w", err)
	}
	p.available.add(root.Digest, p.deps.Clock.Now())
	return nil
}

// readUpstream returns the content of a small upstream blob, such as a manifest or config. It returns nil for blobs
// larger than image.MaxManifest.
func (p *Puller) readUpstream(
	ctx context.Context, who access.Requester, name string, d image.Descriptor,
) ([]byte, error) {
	if d.Size > image.MaxManifest {
		return nil, nil // some images have very large configs
	}
	c, err := p.OpenUpstream(ctx, who, name, d.Digest)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return io.ReadAll(c)
}

// neighboursHave reports whether a nearby node has blob d of image ref, or is downloading it. scope says whether slow
// and unresponsive nodes are asked too.
func (p *Puller) neighboursHave(
	ctx context.Context, who access.Requester, ref upstream.Ref, d image.Descriptor, scope site.Scope,
) bool {
	return p.probeNeighbours(ctx, who, ref, d, scope, site.BlobComplete, site.BlobDownloading)
}

// neighboursStore reports whether any neighbour, even a slow one, can send blob d of image ref without the registry.
func (p *Puller) neighboursStore(ctx context.Context, who access.Requester, ref upstream.Ref, d image.Descriptor) bool {
	return p.probeNeighbours(ctx, who, ref, d, site.AllNeighbours, site.BlobComplete)
}

func (p *Puller) probeNeighbours(
	ctx context.Context, who access.Requester, ref upstream.Ref, d image.Descriptor, scope site.Scope, states ...string,
) bool {
	return p.deps.Site.Probe(ctx, d, p.termsFor(who, ref, d), scope, states...)
}

// probeLayer checks that a layer can be obtained. It asks responsive nearby nodes, then the registry, and finally slow
// nearby nodes and BitTorrent peers. unreachable means that the registry is known to be down, so it is skipped.
func (p *Puller) probeLayer(
	ctx context.Context, who access.Requester, name string, l, config image.Descriptor, unreachable bool,
) error {
	ref, err := upstream.ParseRef(name + "@" + l.Digest.String())
	if err != nil {
		return fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	err = api.ErrRegistryUnreachable
	if !unreachable {
		if p.neighboursHave(ctx, who, ref, l, site.HealthyNeighbours) {
			return nil
		}
		if err = p.probeRegistry(ctx, who, ref, l, config); err == nil || errors.Is(err, tags.ErrRegistrySilent) {
			return nil
		}
	}
	err = api.UpstreamError(err)
	if p.neighboursHave(ctx, who, ref, l, site.AllNeighbours) || p.swarmHas(ctx, ref, l, err, p.searchBudget(unreachable)) {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%s: %w", l.Digest, err)
}
