package retention

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	maxParallelHeads = 8 // for each registry
	headTimeout      = 10 * time.Second
)

// A registryChecker asks a registry what it has, with requests that count as no pull. [upstream.Client] implements it.
type registryChecker interface {
	Head(context.Context, upstream.Ref) (digest.Digest, error)
	HasBlob(context.Context, upstream.Ref, digest.Digest) (bool, error)
}

// A PinSet holds pins by the digests of their images.
type PinSet map[digest.Digest]bool

func (gc *Collector) pinsExcept(except PinSet) []pinRecord {
	return slices.DeleteFunc(gc.deps.PinState.Pins.List(), func(p pinRecord) bool { return except[p.Digest] })
}

// ReplaceablePins returns the pinned images that their registries confirm to have now, except imported ones. A
// registry that fails to answer is asked no further, so an outage delays the result only once.
func (gc *Collector) ReplaceablePins(ctx context.Context, registries registryChecker) PinSet {
	byHost := map[string][]upstreamPin{}
	for _, rec := range gc.deps.PinState.Pins.List() {
		name, err := upstream.ParseRef(rec.Name)
		if err == nil && rec.Infohash == "" && !gc.deps.Puller.IsImported(ctx, name, rec.Digest) {
			byHost[name.Host] = append(byHost[name.Host], gc.upstreamPin(ctx, name, rec))
		}
	}
	var mu sync.Mutex // guards replaceable
	replaceable := PinSet{}
	var hosts sync.WaitGroup
	for _, pins := range byHost {
		hosts.Go(func() {
			g, ctx := errgroup.WithContext(upstream.Promptly(ctx))
			g.SetLimit(maxParallelHeads)
			for _, p := range pins {
				g.Go(func() error {
					ok, err := p.hasManifestsIn(ctx, registries)
					if ok {
						ok, err = p.hasLayersIn(ctx, registries)
					}
					mu.Lock()
					defer mu.Unlock()
					replaceable[p.root] = ok
					return err
				})
			}
			_ = g.Wait() // the remaining pins are not confirmed
		})
	}
	hosts.Wait()
	return replaceable
}

// An upstreamPin is a pinned image of another registry.
type upstreamPin struct {
	name      upstream.Ref
	root      digest.Digest
	platforms []digest.Digest // the pinned manifests, if root is an index
	layers    []digest.Digest // with the configs
}

func (gc *Collector) upstreamPin(ctx context.Context, name upstream.Ref, rec pinRecord) upstreamPin {
	p := upstreamPin{name: name, root: rec.Digest, platforms: gc.pinnedManifests(ctx, rec)}
	for _, d := range append([]digest.Digest{p.root}, p.platforms...) {
		manifest, err := gc.deps.Pinner.deps.Content.ReadBlob(d, image.MaxManifest)
		if err != nil {
			continue // no backup could have its layers
		}
		for _, leaf := range gc.deps.Pinner.referencesIn(d, manifest).leaves {
			p.layers = append(p.layers, leaf.digest)
		}
	}
	slices.Sort(p.layers)
	p.layers = slices.Compact(p.layers)
	return p
}

// hasManifestsIn reports whether the registry has p's manifests. A moved tag leaves its image in place. A deleted one
// does not count, because the registry may remove its image with the next garbage collection. Cleanups of untagged
// manifests can also delete the platforms of a tagged index.
func (p upstreamPin) hasManifestsIn(ctx context.Context, r registryChecker) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, headTimeout)
	defer cancel()
	current, err := r.Head(ctx, p.name)
	if current == "" {
		return false, err
	}
	for _, want := range append([]digest.Digest{p.root}, p.platforms...) {
		if want == current {
			continue
		}
		got, err := r.Head(ctx, upstream.Ref{Host: p.name.Host, Repo: p.name.Repo, Digest: want})
		if got != want {
			return false, err
		}
	}
	return true, nil
}

// hasLayersIn reports whether the registry has p's layers. Its garbage collection can delete those of an intact manifest.
func (p upstreamPin) hasLayersIn(ctx context.Context, r registryChecker) (bool, error) {
	for _, d := range p.layers {
		ctx, cancel := context.WithTimeout(ctx, headTimeout)
		has, err := r.HasBlob(ctx, p.name, d)
		cancel()
		if !has {
			return false, err
		}
	}
	return true, nil
}
