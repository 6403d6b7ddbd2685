package services

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/upkeep/scrub"
)

// buildScrubber builds the service that finds damaged blobs. It sets up repairs both for authors' images and for
// images cached from other registries.
func (s *Services) buildScrubber(_ Config, deps Deps) error {
	s.Scrubber = scrub.New(scrub.Deps{
		Blobs:     s.Layers,
		Records:   deps.Store.Storage(),
		FailPulls: s.Transfers.PullList.FailDamaged,
		Withdraw: func(d digest.Digest) scrub.Repair {
			s.Transfers.PartialBlobs.ForgetComplete(d)
			incomplete := s.Seeder.WithdrawBlob(d)
			return func(ctx context.Context) error {
				return errors.Join(s.Puller.Refetch(ctx, d), s.Fetcher.Refetch(ctx, incomplete))
			}
		},
	}, s.Log)
	deps.Blobs.SetMonitor(s.Scrubber)
	return nil
}
