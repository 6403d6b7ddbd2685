package fetch

import (
	"context"
	"errors"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

type localCheckKey struct{}

// WithLocalCheck returns a context that makes a fetch also verify the digests of blobs that are already stored.
func WithLocalCheck(ctx context.Context) context.Context {
	return context.WithValue(ctx, localCheckKey{}, true)
}

// WantsLocalCheck reports whether ctx comes from [WithLocalCheck].
func WantsLocalCheck(ctx context.Context) bool { return ctx.Value(localCheckKey{}) != nil }

// Refetch downloads what is missing of the given images, and seeds them again.
func (f *Fetcher) Refetch(ctx context.Context, all []metainfo.Infohash) error {
	var errs []error
	for _, ih := range all {
		errs = append(errs, f.refetch(ctx, ih))
	}
	return errors.Join(errs...)
}

func (f *Fetcher) refetch(ctx context.Context, ih metainfo.Infohash) error {
	hold, held := f.deps.Inventory.Complete(ih)
	if (!held && !f.deps.Inventory.IsLost(ih)) || !f.deps.Validator.MayServe(ctx, ih) {
		return nil // the image was removed, revoked or blocked
	}
	if held && f.deps.Seeder.IsIntact(ctx, ih, hold) {
		return f.deps.Seeder.Seed(ctx, hold)
	}
	// The image is only stored and seeded as before, so the user's rules do not apply.
	req := api.FetchRequest{Target: metainfo.Magnet{Infohash: ih}.String(), Behind: true}
	_, err := f.FetchReleased(ctx, req, ApproveAll, nil)
	return err
}
