package seed

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A stored image was valid when it arrived, but its author may later revoke it or be proven to have forked the log. So
// every server rechecks validity before serving a blob, and invalid images are no longer seeded or announced.

// OnEntries triggers a revalidation of the local images, if any of the new log entries could affect them.
func (s *Seeder) OnEntries(entries []*ledger.Entry) {
	s.logs.onEntries(entries)
	for _, e := range entries {
		if e.Inception != nil {
			continue // a new author cannot affect stored images
		}
		released := authorlog.ReleaseIn(e)
		revoke, isRevoke := e.Statement.(*ledger.Revoke)
		if isRevoke && revoke.Digest != "" {
			s.deps.Validator.InvalidateImage(e.Author, revoke.Digest)
			continue
		}
		if isRevoke && revoke.Tag != "" {
			s.deps.Validator.Verdicts.InvalidateRepo(revoke.Repo)
			continue
		}
		switch e.Statement.(type) {
		case *ledger.Attest, *ledger.Endorse, *ledger.Vouch, *ledger.Release:
			if released != nil {
				s.onRelease(released.Infohash)
			}
		default:
			s.deps.Validator.Invalidate()
			return
		}
	}
}

// onRelease revalidates a newly released image if it is stored, or was refused. A refusal outlasts the image's files.
func (s *Seeder) onRelease(infohash string) {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return
	}
	verdicts := s.deps.Validator.Verdicts
	if _, held := s.deps.Inventory.Complete(ih); held || verdicts.IsRefused(ih) {
		verdicts.OnRelease(ih)
	}
}

// HasComplete reports whether all platforms of an image are here.
func (h *Inventory) HasComplete(infohash string) bool {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return false
	}
	_, held := h.Complete(ih)
	return held
}

// minReviewInterval is the shortest interval between periodic revalidations of the stored images. An image can become
// invalid when other nodes' cosignatures on its author's log expire.
const minReviewInterval = time.Minute

// reviewLoop stops seeding and announcing images that become invalid, and resumes if they become valid again.
func (s *Seeder) reviewLoop(ctx context.Context) {
	var old <-chan time.Time // ticks if cosignatures can expire
	if s.deps.Validator.Rule.Required && s.deps.Validator.Rule.MaxAge > 0 {
		t := time.NewTicker(max(minReviewInterval, s.deps.Validator.Rule.MaxAge/16))
		defer t.Stop()
		old = t.C
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-old:
			s.deps.Validator.Verdicts.Invalidate()
		case <-s.deps.Validator.Verdicts.Changed:
		}
		for _, hold := range s.imagesToReview() {
			if ctx.Err() != nil {
				return
			}
			s.review(ctx, hold)
		}
	}
}

// imagesToReview returns the local images whose verdicts were dropped since the last call.
func (s *Seeder) imagesToReview() (images []*LocalImage) {
	dropped, all := s.deps.Validator.Verdicts.TakeDropped()
	if all {
		return s.deps.Inventory.newestFirst()
	}
	for _, ih := range dropped {
		if hold, ok := s.deps.Inventory.Get(ih); ok {
			images = append(images, hold)
		}
	}
	return images
}

// review starts or stops seeding and announcing a local image if its validity has changed.
func (s *Seeder) review(ctx context.Context, hold *LocalImage) {
	ih, err := metainfo.ParseInfohash(hold.Record.Infohash)
	if err != nil {
		return // loadInventory parsed it
	}
	may := s.deps.Validator.MayServe(ctx, ih)
	if ctx.Err() != nil || !s.deps.Inventory.setWithdrawn(ih, !may) {
		return
	}
	if !may {
		s.Unseed(ctx, ih, hold)
		s.log.Info("an image is no longer seeded, because none of its releases is accepted", "infohash", ih)
		return
	}
	if s.startServing(ctx, ih, hold) {
		if p := s.OwnRelease(ctx, ih); p != nil {
			s.Announce(ctx, ih, hold.Map, p)
		}
	}
}

// startServing seeds a local image and announces it in the DHT. It reports whether seeding succeeded.
func (s *Seeder) startServing(ctx context.Context, ih metainfo.Infohash, hold *LocalImage) bool {
	if err := s.Seed(ctx, hold); err != nil {
		s.log.Warn("cannot seed an image", "infohash", ih, "err", err)
		return false
	}
	s.Provide(ih, hold.Map)
	return true
}

// Unseed stops seeding and announcing an image, except for layers that another valid image has too.
func (s *Seeder) Unseed(ctx context.Context, ih metainfo.Infohash, hold *LocalImage) {
	s.deps.Swarm.Unseed(ih)
	s.deps.Net.StopProvide(peers.InfohashKey(ih))
	s.logs.removeImage(ih)
	s.stopRecords(ih)
	for _, b := range hold.Map.Blobs {
		if s.deps.Gates.MayServeBlob(ctx, b.Digest) {
			continue
		}
		s.deps.Net.StopProvide(peers.BlobKey(b.Digest))
		if lih, err := metainfo.ParseInfohash(b.Infohash); err == nil {
			s.deps.Swarm.Unseed(lih)
		}
	}
}

// WithdrawBlocked stops seeding blocked images at once. The seeder's background review does the same, but is slower
// because it validates every image.
func (s *Seeder) WithdrawBlocked(ctx context.Context) {
	if !s.deps.Net.IsOnline() {
		return
	}
	for _, hold := range s.deps.Inventory.All() {
		if s.deps.Validator.HasBlockedEntry(hold.Record.Infohash) {
			s.review(ctx, hold)
		}
	}
}
