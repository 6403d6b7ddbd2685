package retention

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/upstream"
)

const (
	maxParallelHeads = 8 // for each registry
	headTimeout      = 10 * time.Second
)

// A manifestResolver asks a registry for a digest, with a request that counts as no pull. [upstream.Client] implements
// it.
type manifestResolver interface {
	Head(context.Context, upstream.Ref) (digest.Digest, error)
}

// A PinSet holds pins by the digests of their images.
type PinSet map[digest.Digest]bool

func (gc *Collector) pinsExcept(except PinSet) []pinRecord {
	return slices.DeleteFunc(gc.deps.PinState.Pins.List(), func(p pinRecord) bool { return except[p.Digest] })
}

// ReplaceablePins returns the pinned images that their registries confirm to have now, except imported ones. A
// registry that fails to answer is asked no further, so an outage delays the result only once.
func (gc *Collector) ReplaceablePins(ctx context.Context, registries manifestResolver) PinSet {
	byHost := map[string][]upstreamPin{}
	for _, rec := range gc.deps.PinState.Pins.List() {
		name, err := upstream.ParseRef(rec.Name)
		if err == nil && rec.Infohash == "" && !gc.deps.Puller.IsImported(ctx, name, rec.Digest) {
			byHost[name.Host] = append(byHost[name.Host], upstreamPin{name, rec.Digest, gc.pinnedManifests(ctx, rec)})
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
					ok, err := p.isIn(ctx, registries)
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
}

// isIn reports whether the registry has p. A moved tag leaves its image in place. A deleted one does not count, because
// the registry may remove its image with the next garbage collection. Cleanups of untagged manifests can also delete
// the platforms of a tagged index.
func (p upstreamPin) isIn(ctx context.Context, r manifestResolver) (bool, error) {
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
