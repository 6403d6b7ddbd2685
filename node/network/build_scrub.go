package network

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/upkeep/scrub"
)

// buildScrubber builds the service that finds damaged blobs. It sets up repairs both for authors' images and for
// images cached from other registries.
func (n *Network) buildScrubber() error {
	n.Scrubber = scrub.New(scrub.Deps{
		Blobs:     n.Layers,
		Records:   n.Store.Storage(),
		FailPulls: n.Transfers.PullList.FailDamaged,
		Withdraw: func(d digest.Digest) scrub.Repair {
			n.Transfers.PartialBlobs.ForgetComplete(d)
			incomplete := n.Seeder.WithdrawBlob(d)
			return func(ctx context.Context) error {
				return errors.Join(n.Puller.Refetch(ctx, d), n.Fetcher.Refetch(ctx, incomplete))
			}
		},
	}, n.serviceLog)
	n.Blobs.SetMonitor(n.Scrubber)
	return nil
}
