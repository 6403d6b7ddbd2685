package mirror

import (
	"context"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// cancelWhen returns a context that is canceled with cause once done returns true. It calls done in the background
// after each interval. stop ends these calls and waits for the last one, but leaves the context running. The caller
// must cancel ctx eventually.
func cancelWhen(
	ctx context.Context, cause error, interval time.Duration, done func(context.Context) bool,
) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	polling, stopPolling := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for retry.Sleep(polling, interval) {
			if done(polling) {
				cancel(cause)
				return
			}
		}
	})
	return ctx, func() {
		stopPolling()
		wg.Wait()
	}
}

// searchInterval returns how often to look for another source while ref's registry sends nothing.
func (p *Puller) searchInterval(ref upstream.Ref) time.Duration {
	if p.isUnreachable(ref) {
		return hedgeDelay
	}
	return p.deps.Transfers.PullConfig.Patience / 3
}

// untilOtherSource returns a context for a request of blob d from ref's registry. Until stop is called, it is canceled
// with ErrRegistrySilent if registries send nothing while another node has d. The caller must cancel ctx eventually.
func (p *Puller) untilOtherSource(
	ctx context.Context, who access.Requester, ref upstream.Ref, d image.Descriptor,
) (_ context.Context, stop func()) {
	received := p.upstreamStats.bytes.Load()
	return cancelWhen(ctx, tags.ErrRegistrySilent, p.searchInterval(ref), func(ctx context.Context) bool {
		before := received
		if received = p.upstreamStats.bytes.Load(); received > before && !p.isUnreachable(ref) {
			return false // the request may be queued behind other downloads
		}
		return p.neighboursStore(ctx, who, ref, d) || p.swarmHas(ctx, ref, d, tags.ErrRegistrySilent, fallbackBudget)
	})
}

// swarmHas reports whether d, a blob of ref's repository, belongs to a public image and a peer offers it. cause is the
// registry's error, or nil. budget limits the search for a layer.
func (p *Puller) swarmHas(
	ctx context.Context, ref upstream.Ref, d image.Descriptor, cause error, budget time.Duration,
) bool {
	if p.deps.Pause.Active() {
		return false
	}
	swarms := p.publicImagesWith(ref, d.Digest, cause)
	if len(swarms) == 0 {
		return false
	}
	if d.Size < seed.MinProvidedBlobSize {
		_, err := p.deps.HolderFinder.Blob(ctx, d.Digest, swarms)
		return err == nil
	}
	_, err := p.deps.HolderFinder.Layer(ctx, d, budget, nil)
	return err == nil
}
