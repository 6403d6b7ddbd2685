package seed

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// checkProgressStep is how many bytes of stored blobs are verified between two progress reports. The reports also keep
// a fetch from timing out.
const checkProgressStep = 64 << 20

func checkProgress(b image.TorrentBlob, report func(api.Progress)) func(n int) {
	var done, reported int64
	return func(n int) {
		done += int64(n)
		if done-reported >= checkProgressStep || (reported > 0 && done == b.Size) {
			reported = done
			report(api.Progress{Step: "verify", Item: b.Digest.String(), Done: done, Total: b.Size})
		}
	}
}

// OnTorrentRequested schedules a check for disk corruption in the blobs of torrent ih, which a peer has requested.
func (s *Seeder) OnTorrentRequested(ih metainfo.Infohash) {
	if d, ok := s.deps.Inventory.LayerBlob(ih); ok {
		s.deps.Blobs.CheckLater(d)
	} else if hold, ok := s.deps.Inventory.Complete(ih); ok {
		for _, b := range hold.Map.Blobs {
			s.deps.Blobs.CheckLater(b.Digest)
		}
	}
}

// WithdrawBlob closes the torrents that have the damaged blob d open. It returns the formerly complete images that
// contain d, for fetch.Fetcher.Refetch to repair. Those images stay in the inventory, so their other blobs are still
// served.
func (s *Seeder) WithdrawBlob(d digest.Digest) (incomplete []metainfo.Infohash) {
	if !s.deps.Net.IsOnline() {
		return nil
	}
	if t, err := s.deps.Content.KnownLayer(d); err == nil {
		if ih, err := metainfo.ParseInfohash(t.Infohash); err == nil {
			s.deps.Swarm.Unseed(ih)
		}
	}
	for _, ih := range s.deps.Inventory.WithBlob(d) {
		if _, ok := s.deps.Inventory.Complete(ih); ok {
			s.deps.Swarm.Unseed(ih)
			incomplete = append(incomplete, ih)
		}
	}
	return incomplete
}
